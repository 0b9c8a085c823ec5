/**
 * Answers INFO, PUBSUB, COMMAND and the other commands of `isAnsweredByGateway` for scripts. A script cannot wait, so the
 * figures of storage nodes are those of their last heartbeats.
 */
import type { GatewayContext, ServerInfo, ServiceName } from '#libs/commands';
import { DEFAULT_STORE_NAME } from '#libs/control/cluster';
import type { GatewayAnswers } from '#libs/hosts/script-host';
import { ReplyWriter } from '#libs/protocol/resp';
import type { PubSub } from '../pubsub/pubsub.js';

export interface ServerReportsParts extends Pick<GatewayContext, 'table' | 'cluster'> {
  readonly info: ServerInfo;
  readonly pubsub: PubSub;
}

export class ServerReports {
  private readonly reply = new ReplyWriter();

  constructor(private readonly parts: ServerReportsParts) {}

  readonly answer: NonNullable<GatewayAnswers['answer']> = (
    command,
    request,
    { version, database, usesNamedStore, permissions },
  ) => {
    const { reply } = this;
    const channels = this.parts.pubsub.view.of(permissions?.channelPrefix ?? '');
    const { table, cluster, info } = this.parts;
    reply.reset();
    reply.version = version;
    if (command.name === 'lastsave') reply.integer(this.lastSaveSeconds());
    else {
      // Without sections from storage nodes, INFO replies at once.
      const { sections, defaultSections } = info;
      const services = { info: { sections, defaultSections, storageSections: [], render: info.render.bind(info) } };
      const ownStore = permissions?.ownStore;
      const session = {
        database,
        store: ownStore ?? (usesNamedStore ? '' : DEFAULT_STORE_NAME),
        ownStore,
        permissions,
      };
      // These commands use no other member of the context.
      command.run({
        table,
        cluster,
        channels,
        request,
        reply,
        services,
        session,
      } as unknown as GatewayContext<ServiceName>);
    }
    return reply.written();
  };

  private lastSaveSeconds(): number {
    return Number(new Map(this.parts.info.render('persistence')).get('rdb_last_save_time'));
  }
}
