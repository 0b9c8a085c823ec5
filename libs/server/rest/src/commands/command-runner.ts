import { Inject, Injectable } from '@nestjs/common';
import {
  type ChangeOutcome,
  type ClusterChange,
  type ConsistencyLevel,
  databasesOf,
  DEFAULT_STORE_NAME,
  type EventsReply,
  type EventsRequest,
  type TableStore,
} from '#libs/control/cluster';
import type { RepairView, VisibleKeys } from '#libs/commands';
import type { RepairAsked } from '#libs/durability/replication';
import { decodeReply, encodeCommand, RespError, type RespValue } from '#libs/protocol/resp';
import { failure, invalidField, type ProblemCode } from '../problems/problem.js';
import { problemOfReply } from '../problems/reply-problem.js';
import { contextOf, type RequestOrigin, type RestRequest } from '../http/request-context.js';
import { REST_OPTIONS, type RestOptions } from '../rest-options.js';
import { refusedDefinition } from '../stores/store-fault-fields.js';

const CODE_OF_REFUSAL = {
  invalid: 'INVALID_REQUEST',
  exists: 'STORE_EXISTS',
  unknown: 'UNKNOWN_STORE',
  full: 'LIMIT_REACHED',
  unavailable: 'CLUSTER_DOWN',
  'unknown-node': 'UNKNOWN_NODE',
  conflict: 'CONFLICT',
  'no-quorum': 'CLUSTER_DOWN',
  timeout: 'TIMEOUT',
} as const satisfies Record<Exclude<ChangeOutcome, { ok: true }>['code'], ProblemCode>;

/** The parts of a request that apply to all of its commands. */
export interface CommandTarget {
  readonly store: string;
  readonly database: number;
  /** Set if a request for entries asks for a level. */
  readonly consistency?: ConsistencyLevel | undefined;
  readonly origin: RequestOrigin;
  /** The gateway applies the ACL rules of this user. Without a user, the controller has checked the rights. */
  readonly user?: string | undefined;
  /** Keeps the command out of the slow log and the hot keys, because it only observes the cluster. */
  readonly isObserver?: boolean | undefined;
  /** Limits the keys that HOTKEYS lists. */
  readonly visibleKeys?: VisibleKeys | undefined;
}

/** Runs commands on the gateway. Converts callbacks to promises, and error replies to problems. */
@Injectable()
export class CommandRunner {
  constructor(@Inject(REST_OPTIONS) private readonly options: RestOptions) {}

  /** Rejects with a ProblemException if the reply is an error. */
  run(target: CommandTarget, parts: readonly (Uint8Array | string)[]): Promise<RespValue> {
    return this.execute(target, parts, (reply) => {
      const value = decodeReply(reply);
      if (value instanceof RespError) throw problemOfReply(value);
      return value;
    });
  }

  /** Runs a command that only observes the cluster, and whose reply is a list. */
  async observe(
    request: RestRequest,
    words: readonly string[],
    visibleKeys?: VisibleKeys,
  ): Promise<readonly RespValue[]> {
    const { origin } = contextOf(request);
    const target = { store: DEFAULT_STORE_NAME, database: 0, origin, isObserver: true, visibleKeys };
    return (await this.run(target, words)) as readonly RespValue[];
  }

  /** Resolves with the result of `read`, which must not retain the bytes of the RESP3 reply. */
  execute<T>(
    target: CommandTarget,
    parts: readonly (Uint8Array | string)[],
    read: (reply: Uint8Array) => T,
  ): Promise<T> {
    const { origin, consistency, ...place } = target;
    return new Promise((resolve, reject) => {
      this.options.gateway.execute(encodeCommand(parts), { ...place, consistency, ...origin }, (reply) => {
        try {
          resolve(read(reply));
        } catch (error) {
          reject(error);
        }
      });
    });
  }

  /** Rejects with a ProblemException if the changes are refused. */
  change(changes: readonly ClusterChange[], origin?: RequestOrigin): Promise<void> {
    return new Promise((resolve, reject) => {
      const settle = (outcome: ChangeOutcome): void => {
        if (outcome.ok) resolve();
        else if (outcome.code === 'invalid') reject(refusedDefinition(outcome.reason));
        else reject(failure(CODE_OF_REFUSAL[outcome.code], outcome.reason));
      };
      this.options.gateway.change(changes, settle, origin?.client?.());
    });
  }

  /** Rejects with a ProblemException if no coordinator replies. */
  events(request: EventsRequest): Promise<EventsReply> {
    return new Promise((resolve, reject) => {
      this.options.gateway.events(request, (outcome) => {
        if (outcome.ok) resolve(outcome);
        else reject(failure('CLUSTER_DOWN', outcome.reason));
      });
    });
  }

  /** Returns the storage nodes' progress in comparing replicas, after starting a comparison if `begin` is set. */
  repairs(begin: RepairAsked['begin']): Promise<readonly RepairView[]> {
    return new Promise((resolve) => this.options.gateway.repairs(begin, resolve));
  }

  /** Returns the database of a request. `text` must be validated. Throws a 400 if the cluster has fewer databases. */
  database(store: string, text = '0'): number {
    const databases = databasesOf(this.options.gateway.routing?.table);
    if (Number(text) < databases) return Number(text);
    // Without a cluster table, the number is unknown, and this throws a 503.
    this.store(store);
    throw invalidField('database', text, `an integer from 0 to ${databases - 1}; the setting databases allows more`);
  }

  /** Returns the store with this name. Throws a 404 that lists the existing stores, or a 503 while none are known. */
  store(name: string): TableStore {
    const stores = this.options.gateway.stores();
    const store = stores.find((each) => each.name === name);
    if (store !== undefined) return store;
    if (this.options.gateway.routing === undefined)
      throw failure('CLUSTER_DOWN', 'this gateway has no cluster table yet');
    const names = stores.map((each) => each.name).join(', ');
    throw failure(
      'UNKNOWN_STORE',
      `there is no store ${JSON.stringify(name.slice(0, 64))}; stores: ${names || 'none'}`,
    );
  }
}
