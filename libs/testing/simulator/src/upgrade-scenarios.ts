/**
 * Scenarios with two releases in one cluster. One coordinator and one storage node run the first release, and then
 * releases 0.4.0, 0.5.0 and 0.6.0, until they are upgraded.
 */
import { FEATURE_LEVEL, FIRST_FEATURE_LEVEL } from '#libs/control/cluster';
import { crc16, latin1Bytes } from '#libs/foundation/kernel';
import { RespError } from '#libs/protocol/resp';
import { flush, get, select, set } from './client-command.js';
import { coordinatorName, storageName } from './cluster-settings.js';
import {
  laterFormatIn,
  LEVEL_7_FIELDS,
  LEVEL_8_FORMATS,
  level6FormatIn,
  level7FormatsIn,
  level8FormatsIn,
} from './later-formats.js';
import type { SimClient } from './sim-client.js';
import type { Scenario, Stage } from './stage.js';

const NODES = 3;
const KEYS = Array.from({ length: 30 }, (_, i) => `k${i}`);
const LIMIT_MS = 10_000;
/** The formats that must appear once the feature level has been raised. */
const LATER = [`a table of feature level ${FEATURE_LEVEL}`, 'an event record of format 4', 'a command of version 2'];
const INTERMEDIATE_LEVEL = 5;
const VECTOR = 'v VECTOR FLAT 6 DIM 1 DISTANCE_METRIC L2 TYPE';
/** Commands that need a later level, and the formats that they send. The cursor's id names the gateway gw2. */
const LEVEL_6_COMMANDS = [
  `FT.CREATE half SCHEMA ${VECTOR} FLOAT16`,
  `FT.ALTER plain SCHEMA ADD b${VECTOR} BFLOAT16`,
  'FT.CREATE german LANGUAGE german SCHEMA t TEXT',
  'FT.HYBRID plain SEARCH * VSIM @v $q PARAMS 2 q abcd',
  'FT.AGGREGATE plain * WITHCURSOR',
  `FT.CURSOR READ plain ${(1 + crc16(latin1Bytes('gw2'), 0, 3)) * 2 ** 32}`,
];
const LEVEL_6_FORMATS = ['a new index definition', 'a hybrid search', 'a read of a cursor'];
const RELOCATE = 'STORE ALTER default TOGETHER k1';

export const UPGRADE_SCENARIOS: readonly Scenario[] = [
  {
    name: 'two-releases-in-one-cluster',
    promise:
      'a coordinator and a storage node of an earlier release receive only formats that they can read, lead and follow, and keep their data through the upgrade',
    seeds: 9,
    settings: {
      coordinators: 3,
      gateways: 2,
      storageNodes: NODES,
      lateStorageNodes: 0,
      replicas: 3,
      consistency: 'QUORUM',
      storageSync: 'always',
      snapshotEvery: 20,
      allowsHistory: true,
    },
    run: (stage) => {
      const { cluster, seed } = stage;
      const earlier = [coordinatorName(seed % 3), storageName(Math.floor(seed / 3) % 3)];
      for (const name of earlier) cluster.machine(name).featureLevel = FIRST_FEATURE_LEVEL;
      const received = watchFormats(stage, earlier);
      stage.form();
      const client = stage.client();
      useAll(stage, client, 'first');
      for (let i = 0; i < 3; i++) {
        for (const name of [coordinatorName(i), storageName(i)]) restart(stage, name);
        useAll(stage, client, `after ${i}`);
      }
      stage.demand(received.size === 0, `the earlier release got ${[...received].join(', ')}`);
      upgrade(stage, earlier, INTERMEDIATE_LEVEL);
      createIndex(stage, client);
      for (const line of LEVEL_6_COMMANDS)
        stage.demand(errorOf(stage, client, line).includes('needs feature level'), `${line} was not refused`);
      for (const format of LEVEL_6_FORMATS) stage.demand(!received.has(format), `a node of level 5 got ${format}`);
      upgrade(stage, earlier, 6);
      stage.demand(shortenAndForget(stage, client).includes('needs feature level'), 'HISTORY-FORGET was not refused');
      stage.demand(errorOf(stage, client, RELOCATE).includes('feature level'), 'TOGETHER was not refused');
      flushIndex(stage, 'before');
      for (const field of LEVEL_7_FIELDS) stage.demand(!received.has(field), `a node of level 6 got ${field}`);
      upgrade(stage, earlier, 7);
      useLevel8(stage);
      for (const format of LEVEL_8_FORMATS) stage.demand(!received.has(format), `a node of level 7 got ${format}`);
      upgrade(stage, earlier, FEATURE_LEVEL);
      useLevel8(stage);
      useAll(stage, client, 'last');
      const forgetError = shortenAndForget(stage, client);
      stage.demand(forgetError === '', `HISTORY-FORGET: ${forgetError}`);
      for (const line of LEVEL_6_COMMANDS) {
        const error = errorOf(stage, client, line);
        stage.demand(error === '' || error.startsWith('Cursor not found'), `${line}: ${error}`);
      }
      flushIndex(stage, 'after');
      const relocationError = errorOf(stage, client, RELOCATE);
      stage.demand(relocationError === '', `TOGETHER: ${relocationError}`);
      cluster.queue.runFor(1_000);
      stage.demand(
        [...LATER, ...LEVEL_6_FORMATS, ...LEVEL_7_FIELDS, ...LEVEL_8_FORMATS].every((format) => received.has(format)),
        `after its update it got only ${[...received].join(', ')}`,
      );
    },
  },
];

function upgrade(stage: Stage, machines: readonly string[], level: number): void {
  const { cluster } = stage;
  for (const name of machines) {
    cluster.machine(name).featureLevel = level;
    restart(stage, name);
  }
  until(stage, `the cluster is at level ${level}`, () => cluster.invariants.durableTable?.featureLevel === level);
  cluster.queue.runFor(1_000);
}

function createIndex(stage: Stage, client: SimClient): void {
  stage.demand(errorOf(stage, client, `FT.CREATE plain SCHEMA ${VECTOR} FLOAT32`) === '', 'no index was created');
}

/** Flushes a new store that has a history and an index. */
function flushIndex(stage: Stage, store: string): void {
  const client = stage.client();
  const error = errorOf(stage, client, `STORE CREATE ${store} HISTORY 1h`);
  stage.demand(error === '', `STORE CREATE: ${error}`);
  stage.demandOk(stage.ask(client, select(store)), 'the new store');
  createIndex(stage, client);
  until(stage, 'the new store can be flushed', () => stage.ask(client, flush).outcome === 'ok');
}

/** Uses the history's features of level 7, and returns the error of HISTORY-FORGET. */
function shortenAndForget(stage: Stage, client: SimClient): string {
  const retain = (time: string): void =>
    stage.demand(errorOf(stage, client, `STORE ALTER default HISTORY ${time}`) === '', `HISTORY ${time} failed`);
  retain('1h');
  retain('30M');
  const error = errorOf(stage, client, 'HISTORY-FORGET MATCH k*');
  // With a history, all records have authors, and none has format 4.
  retain('OFF');
  return error;
}

/** Sends a pipeline whose commands have other forms from level 8. */
function useLevel8(stage: Stage): void {
  const client = stage.client();
  const lines = [
    `SET long ${'x'.repeat(5_000)}`,
    'APPEND long x',
    'ZADD ranks 1 a 2 b',
    ...KEYS.slice(0, 5).map((key) => `ZRANGESTORE page:${key} ranks 0 0`),
    'MULTI',
    'INCR published',
    'PUBLISH news hello',
    'EXEC',
    'SELECT 9',
    'SCAN 0',
  ];
  const replies: unknown[] = [];
  const commands = lines.map((line) => ({ words: line.split(' '), steps: [], keepsReply: true, isBlocking: true }));
  client.send(commands, ({ reply }) => replies.push(reply));
  until(stage, 'the pipeline is answered', () => replies.length === lines.length);
  const error = replies.find((reply) => reply instanceof RespError);
  stage.demand(error === undefined, `the pipeline failed: ${error?.message}`);
  const refusal = errorOf(stage, client, 'CLIENT TRACKING ON REDIRECT 999999999');
  stage.demand(refusal.includes('does not exist'), `REDIRECT: ${refusal}`);
}

/** Returns '' if the command succeeds. */
function errorOf(stage: Stage, client: SimClient, line: string): string {
  const { reply } = stage.ask(client, { words: line.split(' '), steps: [], keepsReply: true });
  return reply instanceof RespError ? reply.message : '';
}

/** Collects the formats beyond the first feature level that these machines receive, and those from level 6 on that any receives. */
function watchFormats({ cluster }: Stage, machines: readonly string[]): ReadonlySet<string> {
  const found = new Set<string>();
  cluster.network.onArrival = (passage) => {
    const { partitionCount } = cluster.settings;
    const later = machines.includes(passage.to) ? laterFormatIn(passage, partitionCount) : undefined;
    const ofLevel8 = level8FormatsIn(passage, partitionCount);
    for (const format of [later, level6FormatIn(passage), ...level7FormatsIn(passage), ...ofLevel8])
      if (format !== undefined) found.add(format);
  };
  return found;
}

/** Reads and writes every key, and flushes another database, which uses a later record format. */
function useAll(stage: Stage, client: SimClient, value: string): void {
  for (const key of KEYS) {
    until(stage, `${key} can be read`, () => stage.ask(client, get(key)).outcome === 'ok');
    until(stage, `${key} can be written`, () => stage.ask(client, set(key, value)).outcome === 'ok');
  }
  const other = stage.client();
  stage.demandOk(stage.ask(other, select('5')), 'another database');
  until(stage, 'a database can be flushed', () => stage.ask(other, flush).outcome === 'ok');
  for (const key of KEYS) stage.demandOk(stage.ask(client, get(key)), `read of ${key}`, value);
}

/** Crashes the machine's process, lets other nodes take over, and starts a new process on the same disk. */
function restart(stage: Stage, name: string): void {
  const { cluster } = stage;
  const client = stage.client();
  cluster.crash(name);
  until(stage, 'another coordinator leads', () => cluster.leader !== undefined);
  for (const key of KEYS.slice(0, 10)) {
    until(stage, `${key} can be read without ${name}`, () => stage.ask(client, get(key)).outcome === 'ok');
  }
  cluster.machine(name).start();
  until(stage, `${name} is back`, () => {
    const { coordinator, storageNode } = cluster.machine(name);
    return coordinator?.knowsLeader === true || storageNode?.ready === true;
  });
}

function until(stage: Stage, what: string, condition: () => boolean): void {
  stage.demand(stage.cluster.runUntil(condition, LIMIT_MS), `not in time: ${what}`);
}
