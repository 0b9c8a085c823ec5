// A JSON file that all instances share. Replace it with your own database: concurrent updates can overwrite each other.
import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs';

export interface Product {
  id: number;
  name: string;
  price: number;
}

const FILE = 'dist/products.json';
const INITIAL: Product[] = [
  { id: 1, name: 'Kettle', price: 30 },
  { id: 2, name: 'Teapot', price: 18 },
];

export function readProducts(): Product[] {
  return existsSync(FILE) ? JSON.parse(readFileSync(FILE, 'utf8')) : structuredClone(INITIAL);
}

export function writeProducts(products: Product[]): void {
  writeFileSync(`${FILE}.${process.pid}`, JSON.stringify(products));
  renameSync(`${FILE}.${process.pid}`, FILE);
}
