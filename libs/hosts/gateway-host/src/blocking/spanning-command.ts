/**
 * The part of a blocked command whose keys are in several partitions. Its attempts only register and take nothing. When a
 * primary reports elements, the whole command runs as a transaction, which never blocks.
 */
import { type Request, requestOfWords, wordsOf } from '#libs/commands';

export class SpanningCommand {
  /** True if the transaction must run before the client may time out. */
  isDue: boolean;
  isRunning = false;
  /** The earliest time for the next transaction. */
  retryAtMs = 0;
  private readonly words: Uint8Array[];

  constructor(request: Request, runsWhenEmpty: boolean) {
    this.words = wordsOf(request);
    this.isDue = runsWhenEmpty;
  }

  get request(): Request {
    return requestOfWords(this.words);
  }

  /** The last arguments belong to the targets, one each. Replaces one with the value that its primary has resolved. */
  pin(targetIndex: number, targetCount: number, word: Uint8Array): void {
    this.words[this.words.length - targetCount + targetIndex] = word;
  }
}
