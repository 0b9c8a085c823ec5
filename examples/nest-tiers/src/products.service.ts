import type { Cache } from '@hypercache/cache';
import { Cached, InjectCache } from '@hypercache/cache/nest';
import { Injectable, NotFoundException } from '@nestjs/common';
import { type Product, readProducts, writeProducts } from './database.js';

@Injectable()
export class ProductsService {
  constructor(@InjectCache() private readonly cache: Cache) {}

  @Cached({ tags: (id: number) => [`product:${id}`] })
  async find(id: number): Promise<Product> {
    return productOf(readProducts(), id);
  }

  /** Each price limit has its own entry. One tag invalidates them all. */
  @Cached({ tags: ['lists'] })
  async list(maxPrice?: number): Promise<Product[]> {
    return readProducts().filter(({ price }) => price <= (maxPrice ?? Infinity));
  }

  async setPrice(id: number, price: number): Promise<Product> {
    const products = readProducts();
    const product = Object.assign(productOf(products, id), { price });
    writeProducts(products);
    await this.cache.deleteByTag([`product:${id}`, 'lists']);
    return product;
  }
}

function productOf(products: Product[], id: number): Product {
  const product = products.find((candidate) => candidate.id === id);
  if (product === undefined) throw new NotFoundException();
  return product;
}
