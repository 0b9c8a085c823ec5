// A real Redis to compare with: started for a suite, stopped after it.
import { spawn, spawnSync } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { connect, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { latin1Bytes } from '#libs/foundation/kernel';
import { encodeCommand, replyLength } from '#libs/protocol/resp';
import { freePort } from './free-port.js';
import { describeWith, findProgram, type Prerequisite } from './prerequisites.js';

function redisServer(program: string, version: string): Prerequisite {
  const { name, path } = findProgram(program);
  const isPresent = String(spawnSync(path, ['--version']).stdout).includes(` v=${version}.`);
  return { name: `Redis ${version} as ${name}`, isPresent };
}

const REDIS_7_0 = redisServer('redis-server', '7.0');

/** A suite that compares HyperCache with Redis 7.0. Other versions give different replies. */
export function describeBesideRedis(title: string, suite: () => void): void {
  describeWith([REDIS_7_0], title, suite);
}

/** A suite that compares HyperCache with Redis 8. It receives the path of that server. */
export function describeBesideRedis8(title: string, suite: (program: string) => void): void {
  describeWith([redisServer('redis-server-8', '8')], title, () => suite(findProgram('redis-server-8').path));
}

/** A suite that compares HyperCache with Valkey. It receives the path of that server. */
export function describeBesideValkey(title: string, suite: (program: string) => void): void {
  describeWith(['valkey-server'], title, () => suite(findProgram('valkey-server').path));
}

/** The last message that {@link RealRedis.talk} sends. */
export const END_MARK = 'end of talk';

/** A redis-server process on a free loopback port, with one connection to it. */
export class RealRedis {
  private received: Uint8Array = new Uint8Array(0);

  private constructor(
    private readonly process: ChildProcess,
    private readonly socket: Socket,
    private readonly folder: string,
  ) {
    socket.on('data', (chunk) => {
      this.received = Buffer.concat([this.received, chunk]);
    });
  }

  static start(program = 'redis-server'): Promise<RealRedis> {
    return RealRedis.startWith(program, ['--save', '', '--appendonly', 'no']);
  }

  static startKvrocks(program: string): Promise<RealRedis> {
    return RealRedis.startWith(program, ['--log-dir', 'stdout', '--workers', '1']);
  }

  private static async startWith(program: string, options: readonly string[]): Promise<RealRedis> {
    const port = await freePort();
    const folder = mkdtempSync(join(tmpdir(), 'real-redis-'));
    const args = ['--port', String(port), '--bind', '127.0.0.1', '--dir', folder, ...options];
    const process = spawn(program, args, { stdio: ['ignore', 'pipe', 'ignore'] });
    for await (const chunk of process.stdout) if (String(chunk).includes('Ready to accept')) break;
    process.stdout.resume();
    const socket = connect(port, '127.0.0.1');
    await once(socket, 'connect');
    return new RealRedis(process, socket, folder);
  }

  /** The port, for further connections. */
  get port(): number {
    return this.socket.remotePort!;
  }

  /** Pipelines the commands, and returns the bytes of each reply as Latin-1 text. */
  async run(commands: readonly (readonly string[])[]): Promise<string[]> {
    this.received = new Uint8Array(0);
    const encoded = commands.map((words) => encodeCommand(words.map(latin1Bytes)));
    this.socket.write(Buffer.concat(encoded));
    const replies: string[] = [];
    for (let at = 0; replies.length < commands.length;) {
      const length = at < this.received.length ? replyLength(this.received, at, this.received.length) : 0;
      if (length > 0) {
        replies.push(Buffer.from(this.received.subarray(at, at + length)).toString('latin1'));
        at += length;
      } else {
        await once(this.socket, 'data');
      }
    }
    return replies;
  }

  /** Like `run`, for commands with any number of replies and pushed messages. Returns all received bytes as one text. */
  async talk(commands: readonly (readonly string[])[]): Promise<string> {
    this.received = new Uint8Array(0);
    const encoded = [...commands, ['PING', END_MARK]].map((words) => encodeCommand(words.map(latin1Bytes)));
    this.socket.write(Buffer.concat(encoded));
    for (;;) {
      const text = Buffer.from(this.received).toString('latin1');
      if (text.endsWith(`${END_MARK}\r\n`)) return text;
      await once(this.socket, 'data');
    }
  }

  async stop(): Promise<void> {
    this.socket.destroy();
    const exited = once(this.process, 'exit');
    this.process.kill();
    await exited;
    rmSync(this.folder, { recursive: true, force: true });
  }
}
