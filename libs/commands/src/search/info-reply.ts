/** The reply of FT.INFO. node-redis 4 reads it by position, so the figures of Redis's own structures keep their places, as zeros. */
import { DEFAULT_STOP_WORDS, type Field, numberText } from '#libs/data/search';
import type { ReplyWriter } from '#libs/protocol/resp';
import { type ReplyData, writeData } from '../context/reply-data.js';
import type { IndexDefinition } from './definitions.js';
import type { NodeFigures } from './node-replies.js';

const MIB = 1024 * 1024;

export function writeInfo(reply: ReplyWriter, index: IndexDefinition, parts: readonly NodeFigures[]): void {
  const { keyType, prefixes, filter, language, score, fields, stopWords } = index.schema;
  const [documents, partitions, unscanned, failures, fullParts] = ([1, 2, 3, 4, 6] as const).map((at) =>
    sum(parts.map((part) => part[at])),
  );
  const usages = [...new Map(parts.map((part) => [part[0], part[7]])).values()];
  const [terms, heapBytes, vectorBytes, graphBacklog] = [0, 1, 2, 3].map((at) => usages.map((usage) => usage[at]));
  const [failedKey, reason] = parts.find((part) => part[5] !== null)?.[5] ?? ['N/A', 'N/A'];
  writeData(reply, {
    index_name: index.name,
    index_options: [],
    index_definition: {
      key_type: keyType,
      prefixes,
      ...(filter && { filter: filter.text }),
      ...(language !== 'ENGLISH' && { default_language: language.toLowerCase() }),
      default_score: double(score),
    },
    attributes: [...fields.values()].map((field) => attributeOf(field, reply.version === 3)),
    num_docs: documents,
    max_doc_id: documents,
    num_terms: Math.max(0, ...terms),
    num_records: 0,
    inverted_sz_mb: double(sum(heapBytes) / MIB),
    vector_index_sz_mb: double(sum(vectorBytes) / MIB),
    ...zeros(
      'total_inverted_index_blocks offset_vectors_sz_mb doc_table_size_mb sortable_values_size_mb key_table_size_mb',
    ),
    ...zeros('records_per_doc_avg bytes_per_record_avg offsets_per_term_avg offset_bits_per_record_avg'),
    hash_indexing_failures: failures,
    indexing: Number(unscanned + fullParts > 0),
    percent_indexed: double(1 - unscanned / partitions),
    gc_stats: zeros('bytes_collected total_ms_run total_cycles'),
    cursor_stats: zeros('global_idle global_total index_capacity index_total'),
    ...(stopWords !== DEFAULT_STOP_WORDS && { stopwords_list: [...stopWords] }),
    'Index Errors': {
      'indexing failures': failures,
      'last indexing error': reason,
      'last indexing error key': failedKey,
      'background indexing status': fullParts > 0 ? 'OOM failure' : 'OK',
    },
    graph_backlog: sum(graphBacklog),
  });
}

function attributeOf({ identifier, name, type, weight, separator, vector, flags }: Field, isResp3: boolean): ReplyData {
  const pairs: Record<string, ReplyData> = {
    identifier,
    attribute: name,
    type,
    ...(type === 'TEXT' && { WEIGHT: double(weight) }),
    ...(type === 'TAG' && { SEPARATOR: separator }),
    ...(vector && {
      algorithm: vector.algorithm,
      data_type: vector.type,
      dim: vector.dimensions,
      distance_metric: vector.metric,
    }),
    ...(vector?.algorithm === 'HNSW' && { M: vector.links, ef_construction: vector.buildWidth }),
  };
  return isResp3 ? { ...pairs, flags: [...flags] } : [...Object.entries(pairs).flat(), ...flags];
}

function double(value: number): ReplyData {
  return (reply) => reply.double(numberText(value));
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((a, b) => a + b, 0);
}

function zeros(names: string): Record<string, ReplyData> {
  return Object.fromEntries(names.split(' ').map((name) => [name, 0]));
}
