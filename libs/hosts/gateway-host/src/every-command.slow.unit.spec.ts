/** Runs the gateway commands with the real context. Their own specs use a fake one. */
import { EVENT_KINDS } from '#libs/control/cluster';
import { ALL_COMMANDS } from '#libs/commands';
import { formed } from './whole-stack.support.spec.js';

describe('commands that a gateway answers itself', () => {
  it.each(ALL_COMMANDS.filter(({ route }) => route === 'gateway'))('$name does not throw', ({ name, arity }) => {
    const cluster = formed({ nodes: 1, partitionCount: 4 });
    const words = name.split('|');
    const least = Math.abs(arity) - words.length;
    for (const count of arity < 0 ? [least, least + 1, least + 2] : [least]) {
      for (const argument of ['default', '1']) {
        const { call, session } = cluster.client();
        call([...words, ...Array.from({ length: count }, () => argument)]);
        expect(session.totalCommands).toBeGreaterThan(0);
        if (name === 'client|pause') cluster.advance(50);
      }
    }
  });

  it('name every type of event in CLUSTER HELP', () => {
    expect(formed().client().call('cluster help')).toContain(`<${EVENT_KINDS.join('|')}>`);
  });

  it('list the users', () => {
    const { call } = formed().client();
    expect(call('acl users')).toBe('*1\r\n$7\r\ndefault\r\n');
    expect(call('acl list')).toContain('user default on nopass');
    expect(call('acl getuser default')).toContain('nopass');
  });
});
