import { Controller, Get, HttpCode, Inject, Patch, Req } from '@nestjs/common';
import { CLUSTER_LIMITS, DEFAULT_STORE_NAME } from '#libs/control/cluster';
import { RESET_SETTING } from '#libs/foundation/kernel';
import { CommandRunner } from '../commands/command-runner.js';
import { type FieldFault, invalid, invalidField, problem, ProblemException, shortened } from '../problems/problem.js';
import { BodyReader } from '../http/request-body.js';
import { contextOf, type RestRequest } from '../http/request-context.js';
import type { SettingFault, SettingView } from '#libs/foundation/ports';
import { API_PREFIX, REST_BOUNDS, REST_OPTIONS, type RestOptions } from '../rest-options.js';
import type { SettingReply, SettingsReply } from './cluster-schemas.js';

/** Lists the settings of this gateway, and changes settings on all nodes. */
@Controller(`${API_PREFIX}/config`)
export class ConfigController {
  constructor(
    @Inject(CommandRunner) private readonly commands: CommandRunner,
    @Inject(BodyReader) private readonly bodies: BodyReader,
    @Inject(REST_OPTIONS) private readonly options: RestOptions,
  ) {}

  @Get()
  read(): SettingsReply {
    return { settings: this.options.gateway.settings.views().map(settingReply) };
  }

  /** Applies all changes or none, and returns the resulting settings. */
  @Patch()
  @HttpCode(200)
  async change(@Req() request: RestRequest): Promise<SettingsReply> {
    const { settings } = this.options.gateway;
    const wanted = changesOf(await this.bodies.readJson(request, REST_BOUNDS.maxConfigBodyBytes));
    const faults = settings.faultsOf(wanted.map(({ path, value }) => ({ path, value })));
    if (faults.length > 0) throw refusal(faults, wanted);
    const words = wanted.flatMap(({ path, value }) => [path, value ?? RESET_SETTING]);
    const { origin } = contextOf(request);
    const target = { store: DEFAULT_STORE_NAME, database: 0, origin };
    if (words.length > 0) await this.commands.run(target, ['CONFIG', 'SET', ...words]);
    const paths = new Set(wanted.map(({ path }) => path));
    return { settings: this.read().settings.filter(({ path }) => paths.has(path)) };
  }
}

interface WantedChange {
  readonly path: string;
  readonly given: unknown;
  readonly value: string | undefined;
}

function changesOf(body: unknown): readonly WantedChange[] {
  if (typeof body !== 'object' || body === null || Array.isArray(body)) throw invalidField('body', body, 'an object');
  const entries = Object.entries(body);
  if (entries.length > CLUSTER_LIMITS.maxChangesAtOnce) {
    throw invalidField('body', `${entries.length} settings`, `up to ${CLUSTER_LIMITS.maxChangesAtOnce} settings`);
  }
  const texts = entries.map(([path, given]) => ({ path, given, value: given === null ? undefined : textOf(given) }));
  const faults = texts.filter(({ given, value }) => given !== null && value === undefined);
  if (faults.length > 0) {
    const allowed = 'a text, a number, a boolean, a list of texts or null';
    throw invalid(faults.map(({ path, given }) => ({ field: path, value: shortened(given), allowed })));
  }
  return texts;
}

/**
 * Formats a value for CONFIG SET: lists with commas, and mappings as `KEY=value` pairs. Returns undefined for a value
 * that no setting accepts.
 */
function textOf(value: unknown): string | undefined {
  if (typeof value === 'string') return value;
  if (typeof value === 'number' || typeof value === 'boolean') return String(value);
  if (typeof value !== 'object' || value === null) return undefined;
  const parts = Array.isArray(value) ? value : Object.entries(value).map(([key, inner]) => `${key}=${String(inner)}`);
  return parts.every((part) => typeof part === 'string') ? parts.join(',') : undefined;
}

function refusal(faults: readonly SettingFault[], wanted: readonly WantedChange[]): ProblemException {
  const detail = faults.map(({ path, reason }) => `${path}: ${reason}`).join('. ');
  const fields = faults.map(({ path, reason }) => ({ ...fieldOf(path, wanted), ...expected(reason) }));
  return new ProblemException(problem('INVALID_REQUEST', detail, fields));
}

/**
 * Extracts the allowed values from `"x" is not allowed: use an integer from 1 to 5`. A reason that starts with another
 * setting's name describes that setting's values, so it is kept whole.
 */
function expected(reason: string): Pick<FieldFault, 'allowed' | 'reason'> {
  const allowed = /^(?![a-z_.]+: ).*?(?: is not allowed|is missing): use (.*)$/s.exec(reason)?.[1];
  return allowed === undefined ? { reason } : { allowed };
}

function fieldOf(path: string, wanted: readonly WantedChange[]): Pick<FieldFault, 'field' | 'value'> {
  return { field: path, value: shortened(wanted.find((change) => change.path === path)?.given) };
}

function settingReply({ path, value, defaultValue, runtime, origin }: SettingView): SettingReply {
  return { path, value, default: defaultValue, runtime, origin };
}
