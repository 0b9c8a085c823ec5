import { execFile } from 'node:child_process';
import type { Logger } from '#libs/foundation/ports';

/** Tells systemd that the service is ready. Node has no Unix datagram sockets, so systemd's own program sends the message. */
export function notifySystemd(logger: Logger): void {
  execFile('systemd-notify', ['--ready'], (error) => {
    if (error !== null) logger.log('WARN', 'LIFECYCLE', 'supervised: systemd could not be notified', { error });
  });
}
