/** Process warnings for problems that would otherwise go unnoticed. A cache warns once per cause. */
import { BackendError, CacheClosedError, CacheError, CircuitOpenError, messageOf } from './errors.js';

const WARNING_NAME = 'HyperCacheWarning';
const MAX_CAUSES = 32;
const MAX_PROPERTY_CHARACTERS = 200;
/** The parts of a server's error that differ between occurrences: a quoted key, and numbers. */
const VARYING = /'hc:.*'|\d+/gs;

export class ErrorWarnings {
  private readonly causes = new Set<string>();

  constructor(private readonly backend: string) {}

  warn(error: unknown): void {
    // These two only follow from a failure that is reported itself, or from `close`.
    if (error instanceof CircuitOpenError || error instanceof CacheClosedError) return;
    const cause = causeOf(error);
    if (this.causes.has(cause) || this.causes.size === MAX_CAUSES) return;
    this.causes.add(cause);
    process.emitWarning(`The ${this.backend} cache continued after an error: ${messageOf(error)}`, {
      type: WARNING_NAME,
      code: `HYPERCACHE_${error instanceof CacheError ? error.code : 'LOADER'}`,
      detail: 'This warning appears once per cause. Pass the option onError to createCache to receive every error.',
    });
  }
}

/** All errors of the application's loaders count as one cause, because their messages can have any form. */
function causeOf(error: unknown): string {
  if (!(error instanceof CacheError)) return 'loader';
  const hasSeveralCauses = error instanceof BackendError ? error.code !== 'BACKEND_TIMEOUT' : error.code === 'CODEC';
  return hasSeveralCauses ? error.message.replace(VARYING, '') : error.code;
}

export function warnOfLoss(kind: string, property: string): void {
  const place = property === '' ? '' : ` in ${JSON.stringify(property.slice(0, MAX_PROPERTY_CHARACTERS))}`;
  process.emitWarning(`A cached value will not come back equal, because the codec does not keep its ${kind}${place}`, {
    type: WARNING_NAME,
    code: 'HYPERCACHE_LOSSY_VALUE',
    detail: 'A hit has only the data. Cache plain objects, or pass createCache a codec that revives your classes.',
  });
}
