import { Controller, Get } from '@nestjs/common';
import { policyRows } from '#libs/commands';
import { API_PREFIX } from '../rest-options.js';
import type { Static } from '../http/schema.js';
import type { PoliciesReply } from './store-schemas.js';

/** The eviction policies that stores may have. */
@Controller(`${API_PREFIX}/policies`)
export class PoliciesController {
  @Get()
  list(): Static<typeof PoliciesReply> {
    const policies = policyRows().map(({ name, doc, bytesPerEntry, redisNames, defaultOf }) => ({
      name,
      doc,
      bytes_per_entry: bytesPerEntry,
      redis_names: redisNames,
      default_of: defaultOf,
    }));
    return { policies };
  }
}
