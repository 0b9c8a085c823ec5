// Assembles the distance functions of vector search. With --check, fails if the generated file is out of date.
import { readFileSync, writeFileSync } from 'node:fs';
import loadWabt from 'wabt';

const folder = new URL('../libs/data/search/src/vectors/', import.meta.url);
const target = new URL('generated/kernels.ts', folder);
const source = readFileSync(new URL('kernel.wat', folder), 'utf8');
const wabt = await loadWabt();

const rows = Object.entries({ FLOAT32: 'f32x4', FLOAT64: 'f64x2' }).map(([type, lanes]) => {
  const module = wabt.parseWat('kernel.wat', source.replaceAll('LANES', lanes).replaceAll('SUM', `sum_${lanes}`));
  module.validate();
  return `  ${type}: '${Buffer.from(module.toBinary({}).buffer).toString('hex')}',\n`;
});
const text = `// Generated from kernel.wat by \`npm run kernels\`.\nexport const KERNELS = {\n${rows.join('')}};\n`;

if (!process.argv.includes('--check')) writeFileSync(target, text);
else if (readFileSync(target, 'utf8') !== text) throw new Error('kernels.ts is out of date: run `npm run kernels`');
