// Helm installs the chart on a real Kubernetes control plane, and the chart's updater replaces its storage pods.
import { fileNeeds } from '../support/prerequisites.js';
import { CONTROL_PLANE_PROGRAMS } from './control-plane.js';
import { CHART, chartRelease, LIMIT_MS } from './chart-release.js';

fileNeeds('helm', ...CONTROL_PLANE_PROGRAMS);

describe('the chart on Kubernetes', () => {
  const release = chartRelease();

  beforeAll(() => release.install(CHART, ['--wait']), LIMIT_MS);

  it(
    'stops no other storage pod for an update or a drain while the first one is unready',
    () => release.expectUpdateToWaitForUnreadyPod('storage'),
    LIMIT_MS,
  );
});
