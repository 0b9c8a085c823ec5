/** The oldest supported Node. "engines" in package.json repeats it. */
const MIN_MAJOR = 20;
const MIN_MINOR = 19;

export function unsupportedNodeMessage(version: string): string | undefined {
  const [major, minor] = version.split('.').map(Number);
  if (major > MIN_MAJOR || (major === MIN_MAJOR && minor >= MIN_MINOR)) return undefined;
  return `hypercache: Node ${MIN_MAJOR}.${MIN_MINOR} or newer is required; this is ${version}. See https://nodejs.org/`;
}
