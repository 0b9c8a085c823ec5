/**
 * Shares cached scripts between gateways. A gateway asks the others for a script that it lacks, and SCRIPT LOAD offers
 * its script to them, so that the script outlives the gateway that loaded it.
 *
 * Every query names the asker's script generation. A gateway with an older generation has not applied a SCRIPT FLUSH
 * yet, and answers as if its cache were empty.
 */
import { latin1Bytes, latin1Text, sha1Hex } from '#libs/foundation/kernel';
import type { GatewayQueries, Query } from '../diagnostics/gateway-queries.js';
import { numberAt, type Row, textAt } from '../diagnostics/rows.js';
import { type ScriptCache, UNCONFINED } from './script-cache.js';

/** A source is sent in pieces that fit the smallest bus message. Only a script of one piece is offered. */
const PIECE_BYTES = 96 * 1024;
/** The number of scripts that one query asks about. */
const MAX_SHAS_PER_QUERY = 1024;
/** The number of fetches in progress. Each further one waits, and belongs to a client whose commands are held. */
const MAX_OPEN_FETCHES = 64;
/** The number of offers that may await their replies. A script that is not offered can still be fetched. */
const MAX_OPEN_OFFERS = 1024;

export interface ScriptExchangeParts {
  readonly queries: GatewayQueries;
  readonly cache: ScriptCache;
  generation(): number;
  /** Compiles and caches the source of another gateway. */
  accept(source: Uint8Array, isLoaded: boolean, sender?: number): void;
  /** Whether all gateways know which stores have sent a script. */
  knowSenders(): boolean;
}

interface Fetch {
  readonly sha: string;
  readonly generation: number;
  /** The pieces so far, as Latin-1 text. */
  text: string;
}

export class ScriptExchange {
  private readonly askPiece: Query;
  private readonly askHolders: Query;
  private readonly askSent: Query;
  private readonly sendOffer: Query;
  private openOffers = 0;
  private openFetches = 0;
  /** The callbacks of the fetches that have not started, by SHA1. A request never joins a fetch that began before it. */
  private readonly waiting = new Map<string, (() => void)[]>();
  private isStarting = false;

  constructor(private readonly parts: ScriptExchangeParts) {
    const { queries } = parts;
    this.askPiece = queries.defineRemote('script-piece', (row) => this.piece(row), { endsAtFirstRow: true });
    this.askHolders = queries.defineRemote('script-holders', (row) => this.held(row));
    this.askSent = queries.defineRemote('script-sent', (row) => this.sent(row), { endsAtFirstRow: true });
    this.sendOffer = queries.defineRemote('script-offer', (row) => this.onOffer(row));
  }

  /** Calls back once the script is in the cache, or no other gateway has it. */
  fetch(sha: string, done: () => void): void {
    const callbacks = this.waiting.get(sha);
    if (callbacks === undefined) this.waiting.set(sha, [done]);
    else callbacks.push(done);
    this.startFetches();
  }

  /** Calls back with those of the scripts that another gateway has. */
  findHeld(shas: readonly string[], done: (held: ReadonlySet<string>) => void): void {
    const held = new Set<string>();
    const askFrom = (from: number): void => {
      if (from >= shas.length || !this.parts.queries.hasOthers) return done(held);
      this.askHolders([this.parts.generation(), ...shas.slice(from, from + MAX_SHAS_PER_QUERY)], (rows) => {
        for (const row of rows) held.add(textAt(row, 0));
        askFrom(from + MAX_SHAS_PER_QUERY);
      });
    };
    askFrom(0);
  }

  /** Calls back with one of the senders that has sent the script to any gateway, or with undefined. */
  findSender(sha: string, senders: readonly number[], done: (sender: number | undefined) => void): void {
    const { cache, queries, generation, knowSenders } = this.parts;
    const known = senders.find((sender) => cache.hasSender(sha, sender));
    if (known !== undefined || !queries.hasOthers || !knowSenders()) return done(known);
    this.askSent([generation(), sha, ...senders], (rows) => done(rows.length > 0 ? numberAt(rows[0], 0) : undefined));
  }

  offer(source: Uint8Array, storeId: number | undefined): void {
    if (source.length > PIECE_BYTES || this.openOffers >= MAX_OPEN_OFFERS) return;
    this.openOffers++;
    const sender = storeId !== undefined && this.parts.knowSenders() ? [storeId] : [];
    this.sendOffer([this.parts.generation(), latin1Text(source, 0, source.length), ...sender], () => this.openOffers--);
  }

  /** A fetch can end at once, so this loops instead of recursing. */
  private startFetches(): void {
    if (this.isStarting) return;
    this.isStarting = true;
    try {
      for (const [sha, callbacks] of this.waiting) {
        if (this.openFetches >= MAX_OPEN_FETCHES) return;
        this.waiting.delete(sha);
        this.startFetch(sha, callbacks);
      }
    } finally {
      this.isStarting = false;
    }
  }

  private startFetch(sha: string, callbacks: readonly (() => void)[]): void {
    const { cache, generation } = this.parts;
    const finish = (): void => {
      this.openFetches--;
      for (const done of callbacks) done();
      this.startFetches();
    };
    this.openFetches++;
    if (cache.get(sha) === undefined) this.fetchPiece({ sha, generation: generation(), text: '' }, finish);
    else finish();
  }

  private fetchPiece(fetch: Fetch, done: () => void): void {
    const { sha, generation } = fetch;
    this.askPiece([generation, sha, fetch.text.length], (rows) => {
      if (rows.length === 0 || generation !== this.parts.generation()) return done();
      const [row] = rows;
      const length = numberAt(row, 0);
      const piece = textAt(row, 2);
      fetch.text += piece;
      if (!this.parts.cache.admits(length)) return done();
      if (piece !== '' && fetch.text.length < length) return this.fetchPiece(fetch, done);
      const source = latin1Bytes(fetch.text);
      if (sha1Hex(source) === sha) this.parts.accept(source, numberAt(row, 1) === 1);
      done();
    });
  }

  /** Takes a generation, a SHA1 and an offset. Replies with the source's length, whether it is loaded, and a piece. */
  private piece(query: Row): readonly Row[] {
    const { cache } = this.parts;
    const script = this.isCurrent(query) ? cache.get(textAt(query, 1)) : undefined;
    if (script === undefined) return [];
    const offset = numberAt(query, 2);
    const piece = script.source.subarray(offset, offset + PIECE_BYTES);
    return [[script.source.length, Number(cache.isLoaded(script.sha)), latin1Text(piece, 0, piece.length)]];
  }

  /** Takes a generation and SHA1s. Replies with a row for each that is cached. */
  private held(query: Row): readonly Row[] {
    if (!this.isCurrent(query)) return [];
    const shas = query.slice(1).map(String);
    return shas.filter((sha) => this.parts.cache.get(sha) !== undefined).map((sha) => [sha]);
  }

  /** Takes a generation, a SHA1 and senders. Replies with a row for each of them that has sent the script. */
  private sent(query: Row): readonly Row[] {
    const senders = this.isCurrent(query) ? query.slice(2).map(Number) : [];
    return senders.filter((sender) => this.parts.cache.hasSender(textAt(query, 1), sender)).map((sender) => [sender]);
  }

  /** Takes a generation, a source and, if a confined user has loaded it, the id of its store. */
  private onOffer(query: Row): readonly Row[] {
    const sender = query.length > 2 ? numberAt(query, 2) : UNCONFINED;
    if (numberAt(query, 0) === this.parts.generation()) this.parts.accept(latin1Bytes(textAt(query, 1)), true, sender);
    return [];
  }

  private isCurrent(query: Row): boolean {
    return this.parts.generation() >= numberAt(query, 0);
  }
}
