// A burst of 131 MB through two gateways, which also exceeds the credit of their links.
import { fileNeeds } from '../support/prerequisites.js';
import { describeBurst } from './burst.js';

fileNeeds('nats-server');

describeBurst(2, 160);
