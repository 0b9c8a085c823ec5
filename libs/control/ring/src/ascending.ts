/** Lists of distinct numbers in ascending order, which change one by one: cheaper than to make them anew each time. */

export function insertInto(list: number[], value: number): void {
  list.splice(placeOf(list, value), 0, value);
}

/** The value must be there. */
export function removeFrom(list: number[], value: number): void {
  list.splice(placeOf(list, value), 1);
}

function placeOf(list: readonly number[], value: number): number {
  let low = 0;
  let high = list.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (list[middle] < value) low = middle + 1;
    else high = middle;
  }
  return low;
}
