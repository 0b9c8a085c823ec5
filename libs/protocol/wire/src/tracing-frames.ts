/**
 * Frames that describe requests and change no data. Losing one costs only a part of a trace or a statistic.
 *
 * - REQUESTS goes from a primary to a replica, ahead of the records that the requests wrote.
 * - TIMINGS and COST go from a storage node to a gateway, ahead of the operation's reply.
 */
import { FRAME_TYPES } from './frame.js';
import { beginMessage, endMessage, expectEnd, openMessage } from './message-frame.js';
import {
  decodeRequestContext,
  encodeRequestContext,
  readText,
  type RequestContext,
  writeText,
} from './request-context.js';

/** A request, and the last record that it wrote to a replication group. */
export interface ReplicatedRequest {
  readonly context: RequestContext;
  /** The name of the command. */
  readonly operation: string;
  /** The start of the command's first key, or empty. */
  readonly key: string;
  readonly group: number;
  readonly sequence: number;
}

/** One step of an operation at a storage node. */
export interface StepTiming {
  /** The name of the step's span. */
  readonly name: string;
  /** The replica that the step waited for, or empty. */
  readonly replica: string;
  /** Counted from the operation's arrival at the node. */
  readonly startMs: number;
  readonly durationMs: number;
  /** False if the step was still running when the node replied. */
  readonly isFinished: boolean;
}

export interface OperationTimings {
  /** The incarnation of the gateway's link. */
  readonly incarnation: number;
  readonly operationId: number;
  readonly steps: readonly StepTiming[];
}

const MAX_MICROS = 2 ** 32 - 1;

export function encodeRequests(requests: readonly ReplicatedRequest[]): Uint8Array {
  const writer = beginMessage();
  writer.u16(requests.length);
  for (const { context, operation, key, group, sequence } of requests) {
    const encoded = encodeRequestContext(context);
    writer.u16(encoded.length);
    writer.bytes(encoded);
    writeText(writer, operation);
    writeText(writer, key);
    writer.u32(group);
    writer.u53(sequence);
  }
  return endMessage(writer, FRAME_TYPES.REQUESTS);
}

/** Throws DecodeError. */
export function decodeRequests(frame: Uint8Array): ReplicatedRequest[] {
  const reader = openMessage(frame, FRAME_TYPES.REQUESTS, 'a list of requests');
  const requests = Array.from({ length: reader.u16() }, () => ({
    context: decodeRequestContext(frame, reader.skip(reader.u16())),
    operation: readText(reader),
    key: readText(reader),
    group: reader.u32(),
    sequence: reader.u53(),
  }));
  expectEnd(reader, 'a list of requests');
  return requests;
}

export function encodeTimings({ incarnation, operationId, steps }: OperationTimings): Uint8Array {
  const writer = beginMessage();
  writer.u32(incarnation);
  writer.u32(operationId);
  writer.u16(steps.length);
  for (const { name, replica, startMs, durationMs, isFinished } of steps) {
    writeText(writer, name);
    writeText(writer, replica);
    for (const ms of [startMs, durationMs]) writer.u32(Math.min(MAX_MICROS, Math.max(0, Math.round(ms * 1_000))));
    writer.u8(isFinished ? 1 : 0);
  }
  return endMessage(writer, FRAME_TYPES.TIMINGS);
}

/** Throws DecodeError. */
export function decodeTimings(frame: Uint8Array): OperationTimings {
  const reader = openMessage(frame, FRAME_TYPES.TIMINGS, 'the timings of an operation');
  const [incarnation, operationId] = [reader.u32(), reader.u32()];
  const steps = Array.from({ length: reader.u16() }, () => ({
    name: readText(reader),
    replica: readText(reader),
    startMs: reader.u32() / 1_000,
    durationMs: reader.u32() / 1_000,
    isFinished: reader.u8() === 1,
  }));
  expectEnd(reader, 'the timings of an operation');
  return { incarnation, operationId, steps };
}

/** The time for which a storage node has executed an operation. */
export interface OperationCost {
  readonly incarnation: number;
  readonly operationId: number;
  /** The call's position in its run, or the number of a transaction's command from 1. Otherwise 0. The reports of a transaction add up. */
  readonly call: number;
  readonly ms: number;
}

export function encodeCost({ incarnation, operationId, call, ms }: OperationCost): Uint8Array {
  const writer = beginMessage();
  for (const field of [incarnation, operationId, call, Math.min(MAX_MICROS, Math.round(ms * 1_000))]) writer.u32(field);
  return endMessage(writer, FRAME_TYPES.COST);
}

/** Throws DecodeError. */
export function decodeCost(frame: Uint8Array): OperationCost {
  const reader = openMessage(frame, FRAME_TYPES.COST, 'the cost of an operation');
  const cost = { incarnation: reader.u32(), operationId: reader.u32(), call: reader.u32(), ms: reader.u32() / 1_000 };
  expectEnd(reader, 'the cost of an operation');
  return cost;
}
