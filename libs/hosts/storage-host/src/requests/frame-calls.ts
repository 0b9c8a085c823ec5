/** Hands out the calls of a frame in order. One object stands for each in turn, so that it stays in the processor's cache. */
import { BOUNDS, registerInput } from '#libs/foundation/kernel';
import { OperationsReader, RUN_COMMAND_ID, type ScannedCalls, type SharedCalls } from '#libs/protocol/wire';
import { Call, type CallSources } from '../gateways/call.js';
import type { StoreShards } from '../stores/store-shards.js';
import { LookAhead } from './look-ahead.js';

/** A call that has had more arguments is replaced, because it keeps their arrays. */
const MAX_KEPT_ARGUMENTS = 1_024;

export class FrameCalls {
  private call: Call;
  private ahead: LookAhead;
  /** Stands at the record of the last call. */
  private frame = new OperationsReader();
  private store: StoreShards | undefined = undefined;
  /** The calls of the frame's runs, and the index of the next one. */
  private runs: ScannedCalls | undefined = undefined;
  private nextIndex = 0;
  /** Whether the call refers to memory that should not outlive the frame. */
  private holdsMuch = false;

  constructor(
    private readonly sources: CallSources,
    private readonly shared?: SharedCalls,
  ) {
    this.call = new Call(sources);
    this.ahead = new LookAhead(sources);
  }

  /** Takes a frame that has just been opened. */
  begin(frame: OperationsReader): void {
    this.frame = frame;
    this.runs = this.shared?.find(frame.incarnation, frame.sequence);
    this.store = this.call.run = undefined;
    this.nextIndex = 0;
    this.holdsMuch = frame.buffer.length > BOUNDS.maxFrameBytes;
    this.ahead.begin(frame.remaining + (this.runs?.count ?? 0));
    registerInput(frame.buffer, frame.view);
  }

  /** Returns undefined after the last call. Throws DecodeError. A call is valid until the next is taken. */
  next(): Call | undefined {
    const { call, ahead, frame, runs } = this;
    if ((runs === undefined || !runs.isWithin(this.nextIndex, frame)) && !this.advance()) return undefined;
    if (runs !== undefined && frame.commandId === RUN_COMMAND_ID) this.takeFromRun(runs);
    else if (!ahead.takeScanned(call, frame, this.store)) {
      call.take(frame, this.store);
      if (call.request.count > MAX_KEPT_ARGUMENTS) this.holdsMuch = true;
    }
    ahead.prefetchFor(call, frame, runs, this.nextIndex);
    return call;
  }

  /** Call this after the frame's turn. */
  end(): void {
    if (!this.holdsMuch) return;
    this.call = new Call(this.sources);
    this.ahead = new LookAhead(this.sources);
  }

  private advance(): boolean {
    const { frame } = this;
    const { storeId } = frame;
    if (!frame.advance()) return false;
    if (this.store === undefined || frame.storeId !== storeId) this.store = this.sources.stores.get(frame.storeId);
    return true;
  }

  private takeFromRun(runs: ScannedCalls): void {
    const { call } = this;
    const index = this.nextIndex++;
    call.takeFromRun(this.frame, this.store, runs, index);
    if (runs.runEndOf(index) === 0) return;
    call.firstIndex = index;
    call.operationId = runs.operationIdOf(index);
  }
}
