import { FrameSlab } from './frame-slab.js';
import { frameRouteOf, isSubjectToken, subjectsOf } from './subjects.js';

describe('subjects', () => {
  it('have the expected names', () => {
    const subjects = subjectsOf('prod-1');
    expect({
      ...subjects,
      raft: subjects.raft(4294967295),
      raftRefusal: subjects.raftRefusal(7),
      clusterEvent: subjects.clusterEvent('NodeJoined'),
      operations: subjects.operations('s1'),
      replies: subjects.replies('g1', 's1.17'),
      allReplies: subjects.allReplies('g1'),
      ping: subjects.ping('s1'),
      probe: subjects.probe('s1'),
      idLost: subjects.idLost('s1'),
      moves: subjects.moves('s1'),
      changesOf: subjects.changesOf('s1'),
      publishedBy: subjects.publishedBy('s1'),
      changes: subjects.changes('web.eu', 7),
      ownership: subjects.ownership('s1'),
      shardPublications: subjects.shardPublications(63),
      replicate: subjects.replicate('s2', 's1'),
      replicated: subjects.replicated('s1', 's2'),
      suffixOf: subjects.suffixOf('s1'),
      historyOf: subjects.historyOf('s1'),
      positionsOf: subjects.positionsOf('s1'),
      compare: subjects.compare('s1'),
      repair: subjects.repair('s1'),
      diagnostics: subjects.diagnostics('s1'),
      monitor: subjects.monitor('s1'),
      tools: subjects.tools('s1'),
      subscriberCounts: subjects.subscriberCounts('s1'),
      syncLog: subjects.syncLog('s1'),
      peerSyncLog: subjects.peerSyncLog('s1'),
      relayedMessages: subjects.relayedMessages('g1'),
      messageReceipts: subjects.messageReceipts('s1'),
      hints: subjects.hints('g1'),
      unresolvedTransactions: subjects.unresolvedTransactions,
      tracking: subjects.tracking('s1'),
      invalidations: subjects.invalidations('g1'),
      cancellations: subjects.cancellations('s1'),
      refused: subjects.refused('s1'),
      savedState: subjects.savedState('s1'),
      prepareTable: subjects.prepareTable('s1'),
    }).toEqual({
      recovery: 'hc.prod-1.v1.node.~coordinators.recover',
      savedState: 'hc.prod-1.v1.node.s1.saved',
      prepareTable: 'hc.prod-1.v1.node.s1.prepare',
      tools: 'hc.prod-1.v1.tool.s1',
      subscriberCounts: 'hc.prod-1.v1.tool.subscribers:s1',
      syncLog: 'hc.prod-1.v1.tool.sync:s1',
      peerSyncLog: 'hc.prod-1.v1.node.~sync:s1.ping',
      relayedMessages: 'hc.prod-1.v1.node.~messages:g1.ping',
      messageReceipts: 'hc.prod-1.v1.tool.relayed:s1',
      heartbeat: 'hc.prod-1.v1.ctl.heartbeat',
      table: 'hc.prod-1.v1.ctl.table',
      tableRequest: 'hc.prod-1.v1.ctl.table.get',
      events: 'hc.prod-1.v1.ctl.events',
      moveFinished: 'hc.prod-1.v1.ctl.move.finished',
      epochReports: 'hc.prod-1.v1.ctl.epochs',
      logReports: 'hc.prod-1.v1.ctl.logs',
      change: 'hc.prod-1.v1.ctl.change',
      leave: 'hc.prod-1.v1.ctl.leave',
      raft: 'hc.prod-1.v1.raft.4294967295',
      raftRefusal: 'hc.prod-1.v1.raft.7.refused',
      clusterEvents: 'hc.prod-1.v1.ev.>',
      clusterEvent: 'hc.prod-1.v1.ev.NodeJoined',
      operations: 'hc.prod-1.v1.op.s1',
      replies: 'hc.prod-1.v1.re.g1.s1.17',
      allReplies: 'hc.prod-1.v1.re.g1.>',
      ping: 'hc.prod-1.v1.node.s1.ping',
      probe: 'hc.prod-1.v1.node.s1.probe',
      idLost: 'hc.prod-1.v1.node.s1.lost',
      moves: 'hc.prod-1.v1.mv.s1',
      changesOf: 'hc.prod-1.v1.cf.s1',
      publishedBy: 'hc.prod-1.v1.cp.s1',
      changes: 'hc.prod-1.v1.changes.web%2Eeu.7',
      allChanges: 'hc.prod-1.v1.changes.>',
      ownership: 'hc.prod-1.v1.own.s1',
      publications: 'hc.prod-1.v1.ps.all',
      shardPublications: 'hc.prod-1.v1.ps.shard.63',
      keyspaceEvents: 'hc.prod-1.v1.ps.keys',
      replicate: 'hc.prod-1.v1.rep.s2.s1',
      replicated: 'hc.prod-1.v1.rea.s1.s2',
      suffixOf: 'hc.prod-1.v1.suf.s1',
      historyOf: 'hc.prod-1.v1.past.s1',
      positionsOf: 'hc.prod-1.v1.pos.s1',
      compare: 'hc.prod-1.v1.cmp.s1',
      repair: 'hc.prod-1.v1.fix.s1',
      diagnostics: 'hc.prod-1.v1.diag.s1',
      hints: 'hc.prod-1.v1.hint.g1',
      unresolvedTransactions: 'hc.prod-1.v1.tx.unresolved',
      tracking: 'hc.prod-1.v1.track.s1',
      invalidations: 'hc.prod-1.v1.inv.g1',
      fullDisks: 'hc.prod-1.v1.node.~disk.ping',
      busy: 'hc.prod-1.v1.node.~busy.ping',
      killScript: 'hc.prod-1.v1.node.~kill.ping',
      cancellations: 'hc.prod-1.v1.cancel.s1',
      monitor: 'hc.prod-1.v1.mon.s1',
      refused: 'hc.prod-1.v1.node.s1.refused',
    });
  });

  it.each(['', 'a.b', 'a b', 'a*', '>', 'ä', 'x'.repeat(65)])('cannot be made of %j', (name) => {
    expect(isSubjectToken(name)).toBe(false);
    expect(() => subjectsOf(name)).toThrow(RangeError);
  });

  it('identify the receiver of frames that may be compressed', () => {
    const subjects = subjectsOf('t');
    const betweenNodes = { receiver: 's2', isBetweenStorageNodes: true };
    expect(frameRouteOf(subjects.moves('s2'))).toEqual(betweenNodes);
    expect(frameRouteOf(subjects.replicate('s2', 's1'))).toEqual(betweenNodes);
    expect(frameRouteOf(subjects.operations('s2'))).toEqual({ receiver: 's2', isBetweenStorageNodes: false });
    expect(frameRouteOf(subjects.replies('g1', 's2.r'))).toEqual({ receiver: 'g1', isBetweenStorageNodes: false });
    for (const other of [subjects.changes('default', 1), subjects.publications, subjects.table, '_INBOX.a.b', '']) {
      expect(frameRouteOf(other)).toBeUndefined();
    }
  });

  it('take names of 64 characters', () => {
    expect(isSubjectToken('x'.repeat(64))).toBe(true);
  });
});

describe('FrameSlab', () => {
  it('returns copies that later frames do not change', () => {
    const slab = new FrameSlab();
    const source = new Uint8Array(300_000);
    const frames = [5, 1000, 200_000, 262_144, 262_145, 300_000, 0, 200_000].map((length, i) => {
      source.fill(i + 1);
      return { length, value: i + 1, frame: slab.copy(source, length) };
    });
    for (const { length, value, frame } of frames) {
      expect(frame.length).toBe(length);
      expect(frame.every((byte) => byte === value)).toBe(true);
    }
  });
});
