// The shipped alert rules and dashboards, parsed.
import { parse } from 'yaml';
import { readText, sourceFiles } from './source-tree.js';

export interface AlertRule {
  readonly alert: string;
  readonly expr: string;
  readonly labels: { readonly severity: string };
  readonly annotations: { readonly summary: string; readonly runbook_url?: string };
}

interface Dashboard {
  readonly uid: string;
  readonly panels: readonly { readonly title: string; readonly targets?: readonly { readonly expr: string }[] }[];
}

export function alertRules(): AlertRule[] {
  const { groups } = parse(readText('infra/prometheus/alerts.yml')) as { groups: { rules: AlertRule[] }[] };
  return groups.flatMap(({ rules }) => rules);
}

export function dashboards(): Dashboard[] {
  return sourceFiles(['infra/grafana/dashboards'], ['.json']).map(({ text }) => JSON.parse(text) as Dashboard);
}
