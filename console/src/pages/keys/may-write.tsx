import { createContext, type ReactNode, use } from 'react';

/** The commands with which the user may change the selected key. */
export const AllowedWrites = createContext<readonly string[]>([]);

/** Renders its children only if the user may run the command on the selected key. */
export function MayWrite({ command, children }: { readonly command: string; readonly children: ReactNode }): ReactNode {
  return use(AllowedWrites).includes(command) && children;
}
