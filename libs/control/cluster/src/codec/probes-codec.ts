/** Protobuf codecs of pings, probes and busy reports. The decoders throw DecodeError on invalid input and do not retain it. */
import { latin1Bytes, latin1Text } from '#libs/foundation/kernel';
import { check, decodeVersioned, toIncarnation, toNumber, toToken } from './decode.js';
import { encodeVersioned } from './encode.js';
import {
  BusyReportSchema,
  KillRequestSchema,
  PingReplySchema,
  PingRequestSchema,
  ProbeReplySchema,
  ProbeRequestSchema,
} from '../generated/hypercache/control/v1/probes_pb.js';
import { CLUSTER_LIMITS } from '../limits.js';
import {
  BUSY_WORK,
  type BusyReport,
  type BusyWork,
  type Ping,
  type PingReply,
  type ProbeReply,
  type ProbeRequest,
} from '../messages/probes.js';

const BOUNDS_OF_PROBE = { maxBytes: CLUSTER_LIMITS.maxProbeBytes, maxOccurrences: {} };

export function encodePingRequest({ incarnation, lagOf = '' }: Ping): Uint8Array {
  return encodeVersioned(PingRequestSchema, { incarnation: BigInt(incarnation), lagOf });
}

export function decodePingRequest(bytes: Uint8Array): Ping {
  const message = decodeVersioned(PingRequestSchema, bytes, BOUNDS_OF_PROBE);
  const incarnation = toIncarnation(message.incarnation);
  return message.lagOf === '' ? { incarnation } : { incarnation, lagOf: toToken(message.lagOf, 'node id') };
}

export function encodePingReply({ incarnation, wallMs, turnMs, lag }: PingReply): Uint8Array {
  const times = { wallMs: BigInt(wallMs), turnMs: BigInt(turnMs) };
  const wireLag = lag && { ...lag, tableVersion: BigInt(lag.tableVersion) };
  return encodeVersioned(PingReplySchema, { incarnation: BigInt(incarnation), ...times, lag: wireLag });
}

export function decodePingReply(bytes: Uint8Array): PingReply {
  const message = decodeVersioned(PingReplySchema, bytes, BOUNDS_OF_PROBE);
  const { lag } = message;
  return {
    incarnation: toIncarnation(message.incarnation),
    wallMs: toNumber(message.wallMs, 'time'),
    turnMs: toNumber(message.turnMs, 'time of changes'),
    ...(lag === undefined
      ? {}
      : {
          lag: {
            isLeader: lag.isLeader,
            partitions: lag.partitions,
            tableVersion: toNumber(lag.tableVersion, 'table version'),
          },
        }),
  };
}

export function encodeProbeRequest(request: ProbeRequest): Uint8Array {
  return encodeVersioned(ProbeRequestSchema, { ...request, incarnation: BigInt(request.incarnation) });
}

export function decodeProbeRequest(bytes: Uint8Array): ProbeRequest {
  const message = decodeVersioned(ProbeRequestSchema, bytes, BOUNDS_OF_PROBE);
  const { timeoutMs } = message;
  check(timeoutMs >= 1 && timeoutMs <= CLUSTER_LIMITS.maxProbeTimeoutMs, `timeout ${timeoutMs} ms: out of range`);
  return { target: toToken(message.target, 'target'), incarnation: toIncarnation(message.incarnation), timeoutMs };
}

export function encodeProbeReply({ heard, millis }: ProbeReply): Uint8Array {
  return encodeVersioned(ProbeReplySchema, { heard, millis: Math.min(Math.round(millis), 0xffff_ffff) });
}

export function decodeProbeReply(bytes: Uint8Array): ProbeReply {
  const message = decodeVersioned(ProbeReplySchema, bytes, BOUNDS_OF_PROBE);
  return { heard: message.heard, millis: message.millis };
}

export function encodeBusyReport({
  nodeId,
  incarnation,
  busyMs,
  work,
  commandId,
  diskWaitMs = 0,
  script = '',
}: BusyReport): Uint8Array {
  const sender = { nodeId, incarnation: BigInt(incarnation) };
  const message = { ...sender, busyMs: Math.round(busyMs), work: BUSY_WORK.indexOf(work), commandId };
  return encodeVersioned(BusyReportSchema, {
    ...message,
    diskWaitMs: Math.round(diskWaitMs),
    script: latin1Bytes(script),
  });
}

export function decodeBusyReport(bytes: Uint8Array): BusyReport {
  const message = decodeVersioned(BusyReportSchema, bytes, BOUNDS_OF_PROBE);
  return {
    nodeId: toToken(message.nodeId, 'node id'),
    incarnation: toIncarnation(message.incarnation),
    busyMs: message.busyMs,
    work: BUSY_WORK[message.work] ?? 'unspecified',
    commandId: message.commandId,
    ...(message.diskWaitMs > 0 && { diskWaitMs: message.diskWaitMs }),
    ...(message.script.length > 0 && { script: latin1Text(message.script, 0, message.script.length) }),
  };
}

export function encodeKillRequest(work: BusyWork): Uint8Array {
  return encodeVersioned(KillRequestSchema, { work: BUSY_WORK.indexOf(work) });
}

/** Returns the kind of work to stop. */
export function decodeKillRequest(bytes: Uint8Array): BusyWork {
  const message = decodeVersioned(KillRequestSchema, bytes, BOUNDS_OF_PROBE);
  return BUSY_WORK[message.work] ?? 'unspecified';
}
