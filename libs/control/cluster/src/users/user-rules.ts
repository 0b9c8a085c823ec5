/** The ACL rules of a user: what it may do, apart from how it logs in. */
import { allowsEverything, EMPTY_SELECTOR, type Selector, selectorRules, withSelectorRule } from './selector.js';

const PAYLOAD_FLAGS = ['sanitize-payload', 'skip-sanitize-payload'] as const;

/** A request is allowed if `root` or one of `selectors` allows all of it. */
export interface UserRules {
  readonly root: Selector;
  readonly selectors: readonly Selector[];
  /** Kept so that Redis's rules can be replayed. It has no effect, because RESTORE checks every payload. */
  readonly payloadFlag?: (typeof PAYLOAD_FLAGS)[number];
  /** The user's channels belong to the store that confines it. */
  readonly hasPrivateChannels?: true;
}

export const NO_RIGHTS: UserRules = { root: EMPTY_SELECTOR, selectors: [] };
export const ALL_RIGHTS: UserRules = {
  root: { commands: ['+@all'], keys: 'all', channels: 'all', stores: 'all' },
  selectors: [],
};

/** The rules that turn any rules into {@link NO_RIGHTS}, apart from the payload flag and the databases. */
export const CLEARING_RULES = ['resetkeys', 'resetchannels', 'allstores', '-@all', 'clearselectors'] as const;

/** Applies one rule, which may be a whole selector in parentheses. Returns undefined if the text is not a rule. */
export function withRule(rules: UserRules, rule: string): UserRules | undefined {
  const lowerCase = rule.toLowerCase();
  const payloadFlag = PAYLOAD_FLAGS.find((flag) => flag === lowerCase);
  if (payloadFlag !== undefined) return { ...rules, payloadFlag };
  if (lowerCase === 'clearselectors') return { ...rules, selectors: [] };
  if (lowerCase === 'privatechannels') return { ...rules, hasPrivateChannels: true };
  const { hasPrivateChannels: _, ...shared } = rules;
  if (lowerCase === 'sharedchannels') return shared;
  const inner = rulesInSelector(rule);
  if (inner === undefined) {
    const root = withSelectorRule(rules.root, rule);
    // Without a store of its own, a user has no private channels.
    return root && { ...(lowerCase === 'allstores' ? shared : rules), root };
  }
  const selector = inner.reduce<Selector | undefined>((at, each) => at && withSelectorRule(at, each), EMPTY_SELECTOR);
  return selector && { ...rules, selectors: [...rules.selectors, selector] };
}

/** Returns the rules between the parentheses, or undefined if the rule is not a selector. */
export function rulesInSelector(rule: string): readonly string[] | undefined {
  if (!rule.startsWith('(') || !rule.endsWith(')')) return undefined;
  return rule
    .slice(1, -1)
    .split(' ')
    .filter((word) => word !== '');
}

/** Returns the rules that build `rules` from {@link NO_RIGHTS}. Each selector is one rule. */
export function ruleList({ root, selectors, payloadFlag, hasPrivateChannels }: UserRules): readonly string[] {
  return [
    ...(payloadFlag === undefined ? [] : [payloadFlag]),
    ...(hasPrivateChannels ? ['privatechannels'] : []),
    ...selectorRules(root),
    ...selectors.map((selector) => `(${selectorRules(selector).join(' ')})`),
  ];
}

/** The stored form: one rule per line. It is never empty. */
export function rulesText(rules: UserRules): string {
  return ruleList(rules).join('\n');
}

/** Reads the stored form. Returns undefined if a line is not a rule. */
export function parseRulesText(text: string): UserRules | undefined {
  return text.split('\n').reduce<UserRules | undefined>((rules, rule) => rules && withRule(rules, rule), NO_RIGHTS);
}

export function isUnrestricted(rules: UserRules | undefined): boolean {
  return rules === undefined || allowsEverything(rules.root);
}

/**
 * Returns the store to which the rules confine a user: the one that all selectors name, without wildcards. A selector
 * that allows no command and no key does not count.
 */
export function confiningStore(rules: UserRules | undefined): string | undefined {
  if (rules === undefined) return undefined;
  const all = [rules.root, ...rules.selectors];
  const used = all.filter(
    ({ commands, keys }) => keys === 'all' || keys.length > 0 || commands.some((rule) => rule.startsWith('+')),
  );
  const names = new Set((used.length > 0 ? used : all).flatMap(({ stores }) => (stores === 'all' ? ['*'] : stores)));
  const [name] = names;
  return names.size === 1 && !/[*?[\\]/.test(name) ? name : undefined;
}
