import { type ComponentProps, type ReactNode, useLayoutEffect, useRef } from 'react';

/** A field for a parameter of the page's address. It can be edited freely, and follows the address when that changes. */
export function AddressInput({ value, ...input }: ComponentProps<'input'> & { readonly value: string }): ReactNode {
  const field = useRef<HTMLInputElement>(null);
  useLayoutEffect(() => void (field.current!.value = value), [value]);
  return <input ref={field} spellCheck={false} autoCapitalize="off" {...input} />;
}
