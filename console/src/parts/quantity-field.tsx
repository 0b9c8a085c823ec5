/** A field for a duration or a size, which shows how it reads its text. */
import { type ReactNode, useId, useState } from 'react';
import { amountOf, type Quantity, TTL } from '../data/quantities.js';
import { fieldText } from './form.js';

interface QuantityFieldProps {
  /** Also the label. {@link fieldAmount} reads the result. */
  readonly name: string;
  readonly quantity: Quantity;
  /** 0 for none. */
  readonly initial?: number;
  /** For a field that appears after its dialog has opened. */
  readonly takesFocus?: boolean;
}

export function QuantityField({ name, quantity, initial = 0, takesFocus }: QuantityFieldProps): ReactNode {
  const [text, setText] = useState(initial === 0 ? '' : quantity.typed(initial));
  const id = useId();
  const amount = amountOf(quantity, text);
  return (
    <div>
      <label>
        {name}
        <input
          name={name}
          value={text}
          placeholder={quantity.examples}
          aria-describedby={id}
          aria-invalid={amount === undefined}
          autoCapitalize="off"
          autoComplete="off"
          autoFocus={takesFocus}
          onChange={(event) => setText(event.target.value)}
        />
      </label>
      <small id={id} className={amount === undefined ? 'bad' : undefined}>
        {amount === undefined
          ? `Not understood. Use ${quantity.examples}.`
          : amount === 0
            ? 'None'
            : `= ${quantity.format(amount)}`}
      </small>
    </div>
  );
}

/** Returns 0 for none. Throws if the text is invalid. */
export function fieldAmount(fields: FormData, name: string, quantity: Quantity): number {
  const amount = amountOf(quantity, fieldText(fields, name));
  if (amount === undefined) throw new Error(`${name}: use a value such as ${quantity.examples}.`);
  return amount;
}

/** Returns the TTL of a key in milliseconds, or undefined for none. */
export function fieldTtl(fields: FormData, name: string): number | undefined {
  // EXPIRE deletes a key for 0, whereas in the settings of a store 0 means none.
  if (TTL.parse(fieldText(fields, name).trim()) === 0)
    throw new Error('A TTL must be above 0. Leave it empty for none.');
  return fieldAmount(fields, name, TTL) || undefined;
}
