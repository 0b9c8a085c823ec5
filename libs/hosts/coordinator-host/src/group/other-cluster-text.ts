/** Returns the error for a coordinator with a configured cluster id that finds another cluster of the same name. */
export function otherClusterText(otherId: string, ownId: string): string {
  return `there is another cluster with this name (its id: ${otherId}), and the one of this coordinator has the id ${ownId}: use another NATS or cluster.name for one of them`;
}
