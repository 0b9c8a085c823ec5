/** Decorators for the optional fields that several queries and bodies have. A message lists the allowed values. */
import { applyDecorators } from '@nestjs/common';
import { IsBoolean, IsIn, IsInt, IsOptional, IsString, Matches } from '#libs/server/validation';

interface Allowed {
  readonly message: string;
}

const optional = (rule: PropertyDecorator): PropertyDecorator => applyDecorators(rule, IsOptional());

export const OptionalText = (allowed: Allowed): PropertyDecorator => optional(IsString(allowed));
export const OptionalInteger = (allowed: Allowed): PropertyDecorator => optional(IsInt(allowed));
export const OptionalBoolean = (): PropertyDecorator => optional(IsBoolean({ message: 'true or false' }));
export const OptionalChoice = (words: readonly string[]): PropertyDecorator =>
  optional(IsIn(words, { message: words.join(' or ') }));
export const OptionalMatch = (pattern: RegExp, allowed: Allowed): PropertyDecorator =>
  optional(Matches(pattern, allowed));

/** In a query, where every value is a text. */
export const QueryFlag = (): PropertyDecorator => OptionalChoice(['true', 'false']);
export const QueryCount = (): PropertyDecorator =>
  OptionalMatch(/^(?:[1-9][0-9]{0,2}|1000)$/, { message: 'an integer from 1 to 1000' });
export const QueryDatabase = (): PropertyDecorator =>
  OptionalMatch(/^(?:0|[1-9][0-9]{0,2})$/, { message: 'the number of a database' });
