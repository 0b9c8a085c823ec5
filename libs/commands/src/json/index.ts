/** The JSON type: its commands and its serialization, as one row of the registry of module types. */
import type { ModuleType } from '../module-types/module-type.js';
import { jsonNumincrby, jsonNummultby, jsonNumpowby } from './commands/arithmetic.js';
import { jsonArrindex } from './commands/arrindex.js';
import { jsonArrappend, jsonArrinsert } from './commands/arrinsert.js';
import { jsonArrpop } from './commands/arrpop.js';
import { jsonArrtrim } from './commands/arrtrim.js';
import { jsonClear } from './commands/clear.js';
import { jsonDebug, jsonDebugHelp, jsonDebugMemory } from './commands/debug.js';
import { jsonDel, jsonForget } from './commands/del.js';
import { jsonGet } from './commands/get.js';
import { jsonArrlen, jsonObjkeys, jsonObjlen, jsonStrlen } from './commands/lengths.js';
import { jsonMerge } from './commands/merge.js';
import { jsonMget } from './commands/mget.js';
import { jsonMset } from './commands/mset.js';
import { jsonResp } from './commands/resp.js';
import { jsonSet } from './commands/set.js';
import { jsonStrappend } from './commands/strappend.js';
import { jsonToggle } from './commands/toggle.js';
import { jsonType } from './commands/type.js';
import { JSON_IDENTITY } from './json-type.js';
import { loadDocument, normalizeText, saveDocument } from './serialize.js';
import { textOfCbor } from './transfer/cbor-text.js';
import { isEquivalent } from './transfer/equivalence.js';

export const JSON_MODULE: ModuleType = {
  ...JSON_IDENTITY,
  module: { name: 'ReJSON', version: 80_000 },
  commands: [
    jsonArrappend,
    jsonArrindex,
    jsonArrinsert,
    jsonArrlen,
    jsonArrpop,
    jsonArrtrim,
    jsonClear,
    jsonDebug,
    jsonDebugHelp,
    jsonDebugMemory,
    jsonDel,
    jsonForget,
    jsonGet,
    jsonMerge,
    jsonMget,
    jsonMset,
    jsonNumincrby,
    jsonNummultby,
    jsonNumpowby,
    jsonObjkeys,
    jsonObjlen,
    jsonResp,
    jsonSet,
    jsonStrappend,
    jsonStrlen,
    jsonToggle,
    jsonType,
  ],
  format: {
    typeName: 'ReJSON-RL',
    name: 'ReJSON-RL',
    version: 3,
    converters: new Map([[4, textOfCbor]]),
    isRedisFormat: true,
    text: { read: 'JSON.GET', normalize: normalizeText, isEquivalent },
  },
  save: saveDocument,
  load: loadDocument,
};
