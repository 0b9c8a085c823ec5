/** On a narrow screen, the details of a selection are below its list. This scrolls to them if they are out of sight. */
export function reveal(element: HTMLElement | null): void {
  if (element === null) return;
  const { top, bottom } = element.getBoundingClientRect();
  if (top > innerHeight / 2 && bottom > innerHeight) element.scrollIntoView();
}
