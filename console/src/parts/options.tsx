import type { ReactNode } from 'react';

interface OptionsProps {
  readonly values: readonly (string | number)[];
  /** It is listed even if `values` lacks it, because a select would otherwise show its first option. */
  readonly selected: string | number | undefined;
}

export function Options({ values, selected }: OptionsProps): ReactNode {
  return [...new Set(selected === undefined ? values : [...values, selected])].map((value) => (
    <option key={value} value={value}>
      {value}
    </option>
  ));
}
