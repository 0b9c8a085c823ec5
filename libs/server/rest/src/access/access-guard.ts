import { type CanActivate, type ExecutionContext, Inject, Injectable } from '@nestjs/common';
import { DEFAULT_STORE_NAME } from '#libs/control/cluster';
import { CONSISTENCY_HEADER } from '../commands/consistency.js';
import { failure } from '../problems/problem.js';
import { type RestRequest, routeOf } from '../http/request-context.js';
import { REST_OPTIONS, type RestOptions } from '../rest-options.js';
import { authorize } from './authorize.js';
import { Credentials } from './credentials.js';
import { routeCommand, turnedOffName } from './route-commands.js';

/** Runs before every controller, and before the body is read: checks the login and the rights for the route. */
@Injectable()
export class AccessGuard implements CanActivate {
  private readonly credentials: Credentials;

  constructor(@Inject(REST_OPTIONS) private readonly options: RestOptions) {
    this.credentials = new Credentials(options);
  }

  canActivate(context: ExecutionContext): boolean {
    const request = context.switchToHttp().getRequest<RestRequest>();
    const { method } = request;
    request.caller = this.credentials.callerOf(request);
    const command = routeCommand(method, routeOf(request));
    if (command === undefined) throw failure('NO_PERMISSION', 'no rights are defined for this route');
    const off = turnedOffName(command, request, this.options);
    if (off !== undefined)
      throw failure('NO_PERMISSION', `this route needs ${off}, which rename-command has turned off`);
    if (!request.caller.isRestricted()) return true;
    const store = String(request.params['store'] ?? request.caller.ownStore() ?? DEFAULT_STORE_NAME);
    authorize(request, command(request, store), store);
    if (request.get(CONSISTENCY_HEADER) !== undefined) authorize(request, ['CONSISTENCY'], store);
    return true;
  }
}
