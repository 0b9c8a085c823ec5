// The logger port over pino, which writes JSON lines, and an adapter for Nest's own logging.

export { NestLoggerAdapter } from './nest-logger-adapter.js';
export { createLogger, PinoLogger, type LoggerOptions } from './pino-logger.js';
