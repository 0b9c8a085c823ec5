/**
 * Records in the cluster table that the gateways are configured with a login, so that a cluster port without one admits
 * nobody as `default`. The record outlasts the gateways, because storage nodes usually start first.
 */
import { type ClusterChange, GATEWAY_LOGIN_PATH, hasGatewayLogin, isUsed } from '#libs/control/cluster';
import type { ChangeCluster, GatewayBase } from '../context/gateway-base.js';
import type { UserDirectory } from '../sessions/user-directory.js';

const RETRY_MS = 1_000;

export interface LoginRecordParts extends Pick<GatewayBase, 'options' | 'routing' | 'timers' | 'lifecycle'> {
  readonly users: UserDirectory;
  readonly change: ChangeCluster;
}

export class LoginRecord {
  /** A gateway without a login removes the record only once, so that one with a login has the last word. */
  private mayRemove = true;
  private isUpdating = false;

  constructor(private readonly parts: LoginRecordParts) {}

  onTable(): void {
    const { options, users, lifecycle, timers } = this.parts;
    const table = this.parts.routing()?.table;
    if (options.mode === 'standalone' || options.storageNodeId !== undefined || lifecycle.isStopping) return;
    if (this.isUpdating || table === undefined || !isUsed('gatewayLogin', table.featureLevel)) return;
    // A password that was set at run time reaches the ports with the table's users.
    const isNeeded = users.needsLogin && !users.configuration.isOpen;
    const isCurrent = isNeeded === hasGatewayLogin(table);
    if (isNeeded || isCurrent) this.mayRemove = isNeeded;
    if (isCurrent || !this.mayRemove) return;
    const change: ClusterChange = isNeeded
      ? { type: 'ChangeSetting', path: GATEWAY_LOGIN_PATH, value: 'required' }
      : { type: 'ResetSetting', path: GATEWAY_LOGIN_PATH };
    const resume = (): void => {
      this.isUpdating = false;
      this.onTable();
    };
    this.isUpdating = true;
    this.parts.change([change], ({ ok }) => {
      if (ok) this.mayRemove = isNeeded;
      if (ok || lifecycle.isStopping) resume();
      else timers.after(RETRY_MS, resume);
    });
  }
}
