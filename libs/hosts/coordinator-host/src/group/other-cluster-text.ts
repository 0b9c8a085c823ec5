/** Why a coordinator that has been told its cluster's id does not begin. */
export function otherClusterText(otherId: string, ownId: string): string {
  return `there is another cluster with this name (its id: ${otherId}), and the one of this coordinator has the id ${ownId}: use another NATS or cluster.name for one of them`;
}
