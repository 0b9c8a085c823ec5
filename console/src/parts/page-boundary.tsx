import { Component, type ReactNode } from 'react';
import { Failure } from './feedback.js';

/** Shows an error from rendering a page, such as for a malformed link, and keeps the navigation usable. */
export class PageBoundary extends Component<{ readonly children: ReactNode }, { readonly error?: Error }> {
  state: { readonly error?: Error } = {};

  static getDerivedStateFromError(error: Error): { readonly error: Error } {
    return { error };
  }

  render(): ReactNode {
    const { error } = this.state;
    if (error === undefined) return this.props.children;
    return (
      <Failure error={new Error(`This page cannot be shown: ${error.message}`)}>
        <button onClick={() => this.setState({ error: undefined })}>Try again</button>
      </Failure>
    );
  }
}
