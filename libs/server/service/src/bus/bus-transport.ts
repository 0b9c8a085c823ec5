/**
 * Implements Nest's microservice patterns on the bus port, over NATS or in-process. `@EventPattern('heartbeat')`
 * subscribes to the subject of that name in libs/protocol/wire. Handlers receive the message's bytes, and request
 * handlers return bytes. `{ queue: 'name' }` as the decorator's last argument joins a queue group.
 */
import { BaseRpcContext, Server, type CustomTransportStrategy, type MessageHandler } from '@nestjs/microservices';

import { isObservable, lastValueFrom } from 'rxjs';
import type { Bus, BusMessage, BusSubscription, Logger } from '#libs/foundation/ports';
import type { Subjects } from '#libs/protocol/wire';

/** The subjects that controllers may subscribe to, which are those that do not depend on a node. */
export type BusPattern = { [Name in keyof Subjects]: Subjects[Name] extends string ? Name : never }[keyof Subjects];

export class BusTransport extends Server implements CustomTransportStrategy {
  private subscriptions: BusSubscription[] = [];

  constructor(
    private readonly bus: Bus,
    private readonly subjects: Subjects,
    private readonly log: Logger,
  ) {
    super();
  }

  /** Throws if a pattern is not a known subject, which is a programming error. */
  listen(callback: () => void): void {
    for (const [pattern, handler] of this.getHandlers()) {
      const subject = this.subjectOf(pattern);
      const queue: unknown = handler.extras?.['queue'];
      const options = typeof queue === 'string' ? { queue } : undefined;
      this.subscriptions.push(
        this.bus.subscribe(subject, (message) => this.receive(pattern, handler, message), options),
      );
    }
    callback();
  }

  close(): void {
    for (const subscription of this.subscriptions) subscription.unsubscribe();
    this.subscriptions = [];
  }

  /** The transport has no events, because the bus reports its own status. */
  on(event: string): never {
    throw new Error(`the bus transport has no event "${event}"`);
  }

  unwrap<T>(): T {
    return this.bus as unknown as T;
  }

  /** Patterns are plain names. Nest would try to parse one as JSON for each event, which throws an exception. */
  protected override getRouteFromPattern(pattern: string): string {
    return pattern;
  }

  private subjectOf(pattern: string): string {
    const subject: unknown = Reflect.get(this.subjects, pattern);
    if (typeof subject !== 'string')
      throw new Error(`"${pattern}" is no subject in libs/protocol/wire/src/subjects.ts`);
    return subject;
  }

  /** Copies the payload, because Nest's handlers run in a later microtask, when it may no longer be valid. */
  private receive(pattern: string, handler: MessageHandler, message: BusMessage): void {
    const data = message.payload.slice();
    const context = new BaseRpcContext([message.subject]);
    const done = handler.isEventHandler
      ? this.handleEvent(pattern, { pattern, data }, context)
      : this.answer(handler, data, context, message.replyTo);
    done.catch((error: unknown) =>
      this.log.log('WARN', 'EVENT_BUS', `a message on ${message.subject} failed`, { error }),
    );
  }

  /** Sends no reply if the handler fails, so the request times out. */
  private async answer(
    handler: MessageHandler,
    data: Uint8Array,
    context: BaseRpcContext,
    replyTo: string | undefined,
  ): Promise<void> {
    const result: unknown = await handler(data, context);
    const reply: unknown = isObservable(result) ? await lastValueFrom(result, { defaultValue: undefined }) : result;
    if (replyTo !== undefined && reply instanceof Uint8Array) this.bus.publish(replyTo, reply);
  }
}
