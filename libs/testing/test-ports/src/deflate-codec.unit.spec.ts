import { codecContract } from '#libs/testing/ports-contract';
import { DEFLATE_CODEC } from './deflate-codec.js';

codecContract('DEFLATE', DEFLATE_CODEC);
