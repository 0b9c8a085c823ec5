import { latin1Bytes } from '#libs/foundation/kernel';
import { SearchError } from '../bounds.js';
import type { VectorOptions } from '../language/schema.js';

/** For the cosine distance, a vector has length 1 or 0. */
export type Vector = Float32Array | Float64Array;

export const ARRAY_TYPES = { FLOAT32: Float32Array, FLOAT64: Float64Array } as const;

export function vectorOfBlob(blob: string, options: VectorOptions): Vector {
  const ArrayType = ARRAY_TYPES[options.type];
  const bytes = options.dimensions * ArrayType.BYTES_PER_ELEMENT;
  if (blob.length !== bytes)
    throw new SearchError(`ERR vector blob size (${blob.length}) does not match the index's expected size (${bytes})`);
  return prepared(new ArrayType(latin1Bytes(blob).buffer as ArrayBuffer), options);
}

export function vectorOfNumbers(numbers: readonly unknown[], options: VectorOptions): Vector {
  if (numbers.length !== options.dimensions || !numbers.every((each) => typeof each === 'number'))
    throw new SearchError(`ERR the vector is not one array of ${options.dimensions} numbers`);
  return prepared(new ARRAY_TYPES[options.type](numbers), options);
}

function prepared(vector: Vector, { metric }: VectorOptions): Vector {
  let squares = 0;
  for (let i = 0; i < vector.length; i++) squares += vector[i] * vector[i];
  if (!Number.isFinite(squares)) throw new SearchError('ERR the length of the vector is not finite');
  const length = Math.sqrt(squares);
  if (metric === 'COSINE' && length > 0) for (let i = 0; i < vector.length; i++) vector[i] /= length;
  return vector;
}
