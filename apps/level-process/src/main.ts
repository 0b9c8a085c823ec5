/** The child process that holds the LevelDB database of a storage node's histories. */
import { serveStore } from '#libs/adapters/ordered-level';

const [root, name] = process.argv.slice(2);
serveStore(root, name);
