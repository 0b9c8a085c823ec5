/** JSON Merge Patch (RFC 7396). It edits only the members that the patch names. */
import { encodeItem, TAG } from '../value/encoding.js';
import { EMPTY } from '../value/span.js';
import { current, forEachChild, memberOf } from './children.js';
import { addMember, removeValue, replaceValue } from './edits.js';
import type { JsonNode } from './node.js';

/** `target` must be current. Only a null inside a patch object removes a member. */
export function mergePatch(target: JsonNode, patch: JsonNode): void {
  if (!patch.isObject) return replaceValue(target, patch.item);
  if (!target.isObject) replaceValue(target, encodeItem(TAG.OBJECT, EMPTY));
  forEachChild(patch, (change) => {
    const object = current(target)!;
    const member = memberOf(object, change.name);
    if (change.tag === TAG.NULL) {
      if (member !== undefined) removeValue(member);
    } else if (member !== undefined) mergePatch(member, change);
    else if (change.isObject) {
      addMember(object, change.name, encodeItem(TAG.OBJECT, EMPTY));
      mergePatch(memberOf(current(target)!, change.name)!, change);
    } else addMember(object, change.name, change.item);
  });
}
