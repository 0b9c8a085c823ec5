// A slow in-memory database. Replace it with your own.
import { setTimeout as sleep } from 'node:timers/promises';

const QUERY_MS = 100;
const products = new Map([
  ['1', { id: '1', name: 'Kettle', price: 30 }],
  ['2', { id: '2', name: 'Teapot', price: 18 }],
]);

export async function findProduct(id) {
  await sleep(QUERY_MS);
  return products.get(id) ?? null;
}

export async function updatePrice(id, price) {
  await sleep(QUERY_MS);
  if (!products.has(id)) return null;
  products.set(id, { ...products.get(id), price });
  return products.get(id);
}
