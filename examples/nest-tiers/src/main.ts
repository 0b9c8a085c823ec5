import 'reflect-metadata';
import { HyperCacheModule } from '@hypercache/cache/nest';
import { Module } from '@nestjs/common';
import { NestFactory } from '@nestjs/core';
import { AppController } from './app.controller.js';
import { ProductsService } from './products.service.js';

const { CACHE_URL = 'hypercache://127.0.0.1:6379', PORT = '3000' } = process.env;

@Module({
  imports: [
    HyperCacheModule.forRoot({
      url: CACHE_URL,
      namespace: 'nest-example',
      ttl: 600_000,
      l1: { maxItems: 1000 },
      lease: true,
      onError: (error) => console.error(`cache: ${error}`),
    }),
  ],
  controllers: [AppController],
  providers: [ProductsService],
})
class AppModule {}

const app = await NestFactory.create(AppModule, { logger: ['error', 'warn'] });
app.enableShutdownHooks();
await app.listen(Number(PORT), '127.0.0.1');
console.log(`Listening on ${await app.getUrl()}`);
