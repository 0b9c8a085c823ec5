export interface MetricText {
  readonly name: string;
  readonly help: string;
}
