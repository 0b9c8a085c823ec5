import { DirectSubjects } from './direct-subjects.js';

const MEMBERS = {
  g: { nodeId: 'g', role: 'gateway' },
  h: { nodeId: 'h', role: 'gateway' },
  s: { nodeId: 's', role: 'storage-node' },
  t: { nodeId: 't', role: 'storage-node' },
  c: { nodeId: 'c', role: 'coordinator' },
};
const rules = new DirectSubjects('a', MEMBERS.g);

/** Takes `<sender> <receiver> <subject> [<reply subject>]`. */
function isAllowed(row: string): boolean {
  const [from, to, ...subjects] = row.split(' ') as [keyof typeof MEMBERS, keyof typeof MEMBERS, ...string[]];
  const [subject, replyTo] = subjects.map((each) => (each.startsWith('hc.') ? each : `hc.a.v1.${each}`));
  return rules.isAllowed(MEMBERS[from], MEMBERS[to], subject, replyTo);
}

describe('the rules of the direct carrier', () => {
  it('connect gateways to storage nodes, and each pair of storage nodes once', () => {
    const all = Object.values(MEMBERS);
    const pairs = all.flatMap((from) => all.filter((to) => rules.dials(from, to)).map((to) => from.nodeId + to.nodeId));
    expect(pairs).toEqual(['gs', 'gt', 'hs', 'ht', 'st']);
  });

  it('name the receiver of frames only', () => {
    const subjects = ['op.s', 're.g.s.r', 'rep.t.s', 'own.s', 'mv.s', 'ctl.table', 'ps.all', 'direct.s.gateway.g'];
    expect(subjects.flatMap((subject) => rules.receiverOf(`hc.a.v1.${subject}`) ?? [])).toEqual(['s', 'g', 't']);
    expect(rules.receiverOf('hc.b.v1.op.s')).toBeUndefined();
  });

  it.each([
    'g s op.s re.g.s.7',
    'g s op.s re.g.s~large.7',
    'g s cancel.s',
    'g s track.s',
    's g re.g.s.r op.s',
    's g hint.g',
    's g inv.g',
    's t rep.t.s',
    't s rea.s.t',
  ])('allow %s', (row) => expect(isAllowed(row)).toBe(true));

  it.each([
    'g s rep.s.g',
    'g s own.s',
    'g s mv.s',
    'g s op.t',
    'g s op.s.more',
    'g s hc.b.v1.op.s',
    'g s op.s own.t',
    'g h re.h.s.r',
    's t op.t',
    's t rep.t.other',
    's g re.h.s.r',
    's g re.g',
    's g ctl.table',
    's g re.g.s.r ctl.change',
    'c s op.s',
  ])('refuse %s', (row) => expect(isAllowed(row)).toBe(false));
});
