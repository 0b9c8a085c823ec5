/** Prints the numbered data folders of a shared volume, in the order in which infra/docker/own-folder.sh tries them. */
import { orderFolders, readFolders } from './folder-order.js';

const [volume, prefix] = process.argv.slice(2);
process.stdout.write(`${orderFolders(readFolders(volume), prefix).join(' ')}\n`);
