/** Counts the reads that the gateways of a run have answered themselves, over all their processes. */
import type { GatewayHost } from '#libs/hosts/gateway-host';
import type { SimMachine } from '../sim-machine.js';

export const HOT_COUNTS = { hotRunReads: 'reads in runs with hot keys', hotReads: 'of them answered by gateways' };
export const HOT_SHARES = { hotReads: 'hotRunReads' };

export class HotShare {
  private readonly statistics = new Set<GatewayHost['statistics']>();

  get hotReads(): number {
    return [...this.statistics].reduce((sum, { hotReads }) => sum + hotReads, 0);
  }

  onTurn({ gateway }: SimMachine): void {
    if (gateway !== undefined) this.statistics.add(gateway.statistics);
  }
}
