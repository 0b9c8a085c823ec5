import { readEnvironment } from '#libs/server/config';
import { UsageError } from '../usage-error.js';

/** Reads `HC_PASSWORD_FILE` by the same rules as a service. Throws a UsageError if a service would refuse it. */
export function passwordFromFile({ HC_PASSWORD, HC_PASSWORD_FILE }: NodeJS.ProcessEnv): string {
  const { layer, errors } = readEnvironment({ HC_PASSWORD, HC_PASSWORD_FILE });
  if (errors.length > 0) throw new UsageError(errors);
  return String(layer.get('security.password')?.value);
}
