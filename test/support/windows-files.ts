// Makes node:fs follow the rules of Windows in this process. Each of these fails with EPERM:
// - A sync without write access, which FlushFileBuffers needs. That includes a folder that is open for reading.
// - Truncating through a descriptor for appending, which libuv opens without FILE_WRITE_DATA.
// - Renaming onto an open file, which MoveFileEx cannot replace.
// An open file can be renamed and removed, because libuv opens it with FILE_SHARE_DELETE.
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';

type Flags = string | number;
// oxlint-disable-next-line typescript/no-explicit-any -- The wrappers forward every overload of node:fs.
type Call = (...args: any[]) => any;

const { O_APPEND, O_RDWR, O_WRONLY } = fs.constants;
const writes = (flags: Flags): boolean =>
  typeof flags === 'number' ? (flags & (O_RDWR | O_WRONLY)) !== 0 : /[wa+]/.test(flags);
const appends = (flags: Flags): boolean => (typeof flags === 'number' ? (flags & O_APPEND) !== 0 : flags.includes('a'));

/** Also sets `process.platform`. Returns a function that ends the simulation. */
export function simulateWindows(onRefusal?: (error: Error) => void): () => void {
  const opened = new Map<number, { flags: Flags; file: fs.Stats }>();
  const undo: (() => void)[] = [];

  function replace(target: object, name: string, make: (real: Call) => unknown): void {
    const real = Reflect.get(target, name);
    Object.defineProperty(target, name, { value: make(real), configurable: true });
    undo.push(() => Object.defineProperty(target, name, { value: real }));
  }

  function track(fd: number, flags: Flags = 'r'): number {
    opened.set(fd, { flags, file: fs.fstatSync(fd) });
    return fd;
  }

  const flagsOf = (fd: number): Flags => opened.get(fd)?.flags ?? 'r+';
  const refuses: Record<string, Call> = {
    fsync: (fd) => !writes(flagsOf(fd)),
    fdatasync: (fd) => !writes(flagsOf(fd)),
    ftruncate: (fd) => appends(flagsOf(fd)),
    rename: (from, to) => {
      const target = fs.existsSync(from) ? fs.statSync(to, { throwIfNoEntry: false }) : undefined;
      return [...opened.values()].some(({ file }) => file.ino === target?.ino && file.dev === target.dev);
    },
  };

  function refusalOf(syscall: string, args: unknown[]): Error | undefined {
    if (!refuses[syscall](...args)) return undefined;
    const error = Object.assign(new Error(`EPERM: operation not permitted, ${syscall}`), { code: 'EPERM', syscall });
    onRefusal?.(error);
    return error;
  }

  function guardPromise(target: object, name: string, syscall: string, ...firstArgs: unknown[]): void {
    replace(target, name, (real): Call => (...args) => {
      const error = refusalOf(syscall, [...firstArgs, ...args]);
      return error ? Promise.reject(error) : real.apply(target, args);
    });
  }

  function trackClose(target: object, name: string, fd?: number): void {
    replace(target, name, (real): Call => (...args) => {
      opened.delete(fd ?? args[0]);
      return real.apply(target, args);
    });
  }

  for (const syscall of Object.keys(refuses)) {
    replace(fs, syscall, (real): Call => (...args) => {
      const error = refusalOf(syscall, args);
      return error ? setImmediate(args.at(-1), error) : real(...args);
    });
    replace(fs, `${syscall}Sync`, (real): Call => (...args) => {
      const error = refusalOf(syscall, args);
      if (error) throw error;
      real(...args);
    });
  }
  replace(
    fs,
    'openSync',
    (real): Call =>
      (...args) =>
        track(real(...args), args[1]),
  );
  replace(fs, 'open', (real): Call => (...args) => {
    const done = args.pop();
    real(...args, (error: Error | null, fd: number) => (error ? done(error) : done(null, track(fd, args[1]))));
  });
  replace(fs.promises, 'open', (real): Call => async (...args) => {
    const handle = await real(...args);
    const fd = track(handle.fd, args[1]);
    guardPromise(handle, 'sync', 'fsync', fd);
    guardPromise(handle, 'datasync', 'fdatasync', fd);
    guardPromise(handle, 'truncate', 'ftruncate', fd);
    trackClose(handle, 'close', fd);
    return handle;
  });
  guardPromise(fs.promises, 'rename', 'rename');
  trackClose(fs, 'close');
  trackClose(fs, 'closeSync');
  replace(process, 'platform', () => 'win32');
  syncBuiltinESMExports();
  return () => {
    for (const step of undo) step();
    syncBuiltinESMExports();
  };
}

/** Simulates Windows in each test of the enclosing suite. */
export function useWindowsFiles(): void {
  let end: () => void;
  beforeEach(() => void (end = simulateWindows()));
  afterEach(() => end());
}
