import { Controller, Get, HttpStatus, Inject, Query, Res } from '@nestjs/common';
import { ServiceHealth } from '../lifecycle/service-health.js';

/** The part of Express's response that is used here. */
interface StatusResponse {
  status(code: number): unknown;
}

interface Readiness {
  readonly status: string;
  readonly reasons: readonly string[];
}

/** Liveness and readiness, for orchestrators and load balancers. */
@Controller()
export class HealthController {
  constructor(@Inject(ServiceHealth) private readonly health: ServiceHealth) {}

  /** Liveness: the process responds. A service that is not ready is still alive, because a restart would not help. */
  @Get(['healthz', 'health'])
  alive(): { readonly status: string } {
    return { status: 'ok' };
  }

  /**
   * Readiness: 200 if the service can serve (`degraded`, with reasons, if it is limited), otherwise 503 with reasons.
   * `check` selects a variant.
   */
  @Get('readyz')
  async readiness(
    @Res({ passthrough: true }) response: StatusResponse,
    @Query('check') check: unknown,
  ): Promise<Readiness> {
    const reasons = await this.reasonsFor(check);
    if (reasons === undefined) {
      response.status(HttpStatus.BAD_REQUEST);
      return { status: 'unknown check', reasons: ['check must be "serving", "all-keys" or "caught-up"'] };
    }
    if (reasons.length > 0) {
      response.status(HttpStatus.SERVICE_UNAVAILABLE);
      return { status: 'not ready', reasons };
    }
    // A serving gateway is degraded by what the plain check reports.
    const limitations = [...this.health.reasons(), ...this.health.limitations()];
    return { status: limitations.length === 0 ? 'ready' : 'degraded', reasons: limitations };
  }

  /** Returns undefined for an unknown check. */
  private async reasonsFor(check: unknown): Promise<readonly string[] | undefined> {
    if (check === undefined) return this.health.reasons();
    if (check === 'serving') return this.health.reasons('process');
    if (check === 'all-keys') return this.health.reasons(check);
    return check === 'caught-up' ? this.health.reasonsBehind() : undefined;
  }
}
