/** Size limits of collections: when one is packed, when it becomes a tree, and how large the tree's parts may be. */
import { assert } from '#libs/foundation/kernel';

export const COLLECTION_BOUNDS = {
  /** The maximum size of a packed value, and of a unit (collection-units.ts). */
  packedBytes: 4096,
  /** Elements of a packed hash, set or sorted set. A packed list is bounded by its bytes alone. */
  packedElements: 128,
  /**
   * A tree is packed again at this many elements and bytes. These are half the packed limits, so the form does not flip
   * back and forth.
   */
  repackElements: 64,
  repackBytes: 2048,
  /** A node's maximum block size, its growth step, and the combined fill at which it is merged with a sibling. */
  nodeBytes: 4096,
  nodeStepBytes: 256,
  joinBelowBytes: 1024,
  joinedBytes: 3072,
  /** In a tree with this many leaves, the first and the last leaf may have more space than they need. */
  manyLeaves: 32,
  /** Longer keys and values are stored in blocks outside their node. */
  inlineKeyBytes: 256,
  inlineValueBytes: 512,
  /**
   * The maximum tree depth. A tree of 2^32 elements has about a dozen levels with the longest separators, and four with
   * short ones.
   */
  maxDepth: 24,
  maxElements: 2 ** 32 - 1,
  /** How many nodes of dropped trees a failed allocation frees before it is retried once. */
  reclaimedNodes: 32,
} as const;

const { nodeBytes, nodeStepBytes, inlineKeyBytes, inlineValueBytes, repackBytes, packedBytes } = COLLECTION_BOUNDS;
assert(nodeBytes % nodeStepBytes === 0, 'a node grows to its bound in whole steps');
assert(4 * (inlineKeyBytes + inlineValueBytes + 32) < nodeBytes, 'a node must hold four of the longest cells');
assert(2 * repackBytes <= packedBytes, 'what has been packed again must have room to grow');
