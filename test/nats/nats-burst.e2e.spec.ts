// A burst of 16 MB through one gateway, which is twice the ordinary send buffer of a NATS connection.
import { fileNeeds } from '../support/prerequisites.js';
import { describeBurst } from './burst.js';

fileNeeds('nats-server');

describeBurst(1, 20);
