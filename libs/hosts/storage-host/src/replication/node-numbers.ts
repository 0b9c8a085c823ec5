/** Numbers for node ids, which typed arrays can hold. They are this process's own and stay the same. */
export class NodeNumbers {
  private readonly numbers = new Map<string, number>();

  of(nodeId: string): number {
    const known = this.numbers.get(nodeId);
    if (known !== undefined) return known;
    const next = this.numbers.size;
    this.numbers.set(nodeId, next);
    return next;
  }
}
