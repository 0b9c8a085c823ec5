// The HTTP routes. Caching is in ProductsService.
import type { Cache, CacheStats } from '@hypercache/cache';
import { InjectCache } from '@hypercache/cache/nest';
import { Body, Controller, Get, Param, ParseFloatPipe, ParseIntPipe, Put, Query } from '@nestjs/common';
import type { Product } from './database.js';
import { ProductsService } from './products.service.js';

@Controller()
export class AppController {
  constructor(
    private readonly products: ProductsService,
    @InjectCache() private readonly cache: Cache,
  ) {}

  @Get('products')
  list(@Query('maxPrice', new ParseFloatPipe({ optional: true })) maxPrice?: number): Promise<Product[]> {
    return this.products.list(maxPrice);
  }

  @Get('products/:id')
  find(@Param('id', ParseIntPipe) id: number): Promise<Product> {
    return this.products.find(id);
  }

  @Put('products/:id')
  setPrice(@Param('id', ParseIntPipe) id: number, @Body('price', ParseFloatPipe) price: number): Promise<Product> {
    return this.products.setPrice(id, price);
  }

  @Get('cache')
  async status(): Promise<CacheStats & { status: string }> {
    const { status } = await this.cache.health();
    return { status, ...this.cache.stats() };
  }
}
