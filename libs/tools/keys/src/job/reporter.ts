/** Further messages of a series are only counted. */
export const MAX_LISTED_KEYS = 20;

/** Receives the progress and the messages of a job. They can contain any text from a server or a file. */
export interface Reporter {
  /** Begins a phase that works through about `total` keys, of which `count` are done. */
  begin(title: string, total: number, count?: number): void;
  advance(keys: number): void;
  /** Replaces the state that is shown between phases. Only a state of another `kind` is sure to be seen. */
  status(text: string, kind?: string): void;
  /** Ends the phase or the state. */
  end(): void;
  result(text: string): void;
  warn(text: string): void;
}
