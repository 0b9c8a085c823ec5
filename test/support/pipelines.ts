import { withRaw } from '../client-cases/target.js';
import { encoded, type Printable, type Word } from './raw-connection.js';

/** Sends the commands together on a new connection, and returns their replies. */
export function pipeline(
  port: number,
  commands: readonly (readonly Word[])[],
  store = 'default',
): Promise<Printable[]> {
  return withRaw(port, async (raw) => {
    const selected = await raw.run('SELECT', store);
    if (selected !== 'OK') return commands.map(() => selected);
    raw.write(Buffer.concat(commands.map(encoded)));
    const replies: Printable[] = [];
    while (replies.length < commands.length) replies.push(await raw.next());
    return replies;
  });
}
