import type { Session } from './session.js';

/** Sends a few commands and checks their replies. The data that a client keeps between rounds is bounded. */
export type Round = () => Promise<void>;

/** Prepares one client of the mixed load. Each client has its own keys, so it knows every reply in advance. */
export type Activity = (session: Session) => Promise<Round>;
