/**
 * The generators of the tests of pipeline order and of costs. A template is the arguments of a command, and may continue with
 * further commands after a `;`. `@` is a key of the family's type, `$k` any key, `$c` any command of
 * the family, and `$t` the time before the pipeline. A `_` stands for a space.
 */
import { createHash } from 'node:crypto';

export const rowsOf = (templates) =>
  Object.entries(templates).flatMap(([names, forms]) => names.split(' ').map((name) => ({ name, forms })));

export const PLACEHOLDERS = {
  $v: ['a', 'b', '7', 'hello world'],
  $V: ['x'.repeat(30_000), 'y'.repeat(90_000)],
  $f: ['f', 'g', 'h'],
  $n: ['1', '2', '3'],
  $i: ['0', '1', '-1'],
  $d: ['0', '1'],
  $e: ['left', 'right'],
  $x: ['1-1', '2-1', '5-1', '6-1', '7-1'],
  /** A time to live, and a deadline in seconds and in milliseconds. None is reached. */
  $l: ['90000000'],
  $s: ['4000000000'],
  $m: ['4000000000000'],
};

export const SCRIPTS = {
  $confined: "return redis.pcall('append', KEYS[1], 's')",
  $undeclared: "redis.pcall('strlen', KEYS[1]) return redis.pcall('append', ARGV[1], 'u')",
  $reading: "return redis.pcall('type', ARGV[1])",
  $library:
    "#!lua name=lib\nredis.register_function('add', function(keys, args) redis.pcall('type', keys[1]) return redis.pcall('append', args[1], 'f') end)\nredis.register_function{function_name='kind', callback=function(keys) return redis.call('type', keys[1]) end, flags={'no-writes'}}",
};

/** The scripts, and their digests under the same names with `Sha`. */
export const SCRIPT_WORDS = Object.fromEntries(
  Object.entries(SCRIPTS).flatMap(([name, source]) => [
    [name, source],
    [`${name}Sha`, createHash('sha1').update(source).digest('hex')],
  ]),
);

/** By family: how its keys are created, and the templates by command names. */
export const FAMILIES = {
  string: {
    create: ['set @ 5'],
    templates: {
      'get getdel strlen incr decr digest delex hc.get hentry hc.del': ['@'],
      'set getset setnx append hc.set delifeq': ['@ $v', '@ $V'],
      'setex psetex': ['@ $l $v'],
      getex: ['@ persist', '@ ex $l'],
      'getrange substr': ['@ 0 $n'],
      setrange: ['@ $n $v'],
      'incrby decrby incrbyfloat': ['@ $n'],
      increx: ['@'],
      'mget lcs': ['@ @'],
      'mset msetnx': ['@ $v @ $v'],
      msetex: ['2 @ $v @ $v ex $l'],
      setbit: ['@ $n $d'],
      'getbit bitpos': ['@ $d'],
      bitcount: ['@'],
      bitop: ['or @ @ @'],
      bitfield: ['@ incrby u8 0 $n'],
      bitfield_ro: ['@ get u8 0'],
      getat: ['@ -0s', '@ $t'],
      history: ['@ count 2'],
      'eval eval_ro': ['$confined 1 @', '$undeclared 1 @ @', '$reading 0 @'],
      'evalsha evalsha_ro': ['$confinedSha 1 @', '$undeclaredSha 1 @ @', '$readingSha 0 @'],
      fcall: ['add 1 @ @'],
      fcall_ro: ['kind 1 @'],
    },
  },
  hash: {
    create: ['hset @ f 1 g 2'],
    templates: {
      'hset hmset hsetnx hincrby hincrbyfloat': ['@ $f $n'],
      'hget hdel hexists hstrlen hmget': ['@ $f'],
      'hlen hgetall hkeys hvals': ['@'],
      hscan: ['@ 0'],
      'hexpire hpexpire': ['@ $l fields 1 $f'],
      hexpireat: ['@ $s fields 1 $f'],
      hpexpireat: ['@ $m fields 1 $f'],
      'httl hpttl hexpiretime hpexpiretime hpersist hgetdel hgetex': ['@ fields 1 $f'],
      hsetex: ['@ ex $l fields 1 $f $n'],
      'ft.create': ['other on hash prefix 1 hash: schema g numeric'],
      'ft.alter': ['other schema add h numeric'],
      'ft.dropindex': ['other'],
      'ft.drop': ['other keepdocs'],
      'ft._list': [''],
      'ft.aliasadd ft.aliasupdate': ['alias index'],
      'ft.aliasdel': ['alias'],
      'ft.search': ['index @f:[1_2] limit 0 0', 'alias * limit 0 0'],
      'ft.aggregate': ['index * groupby 0 reduce sum 1 @f as total'],
      'ft.tagvals': ['index g'],
    },
  },
  list: {
    create: ['rpush @ a b 7'],
    templates: {
      'lpush rpush lpushx rpushx lpos': ['@ $v'],
      'lpop rpop llen': ['@'],
      lindex: ['@ $i'],
      'lrange ltrim': ['@ $d -1'],
      'lset lrem': ['@ $i $v'],
      linsert: ['@ before $v $v'],
      lmove: ['@ @ $e $e'],
      rpoplpush: ['@ @'],
      lmpop: ['2 @ @ $e'],
      'blpop brpop brpoplpush': ['@ @ 0.01'],
      blmove: ['@ @ $e $e 0.01'],
      blmpop: ['0.01 2 @ @ $e'],
      sort: ['@ alpha store @', '@ by nosort get string:*'],
      sort_ro: ['@ alpha', '@ by nosort get string:*'],
    },
  },
  set: {
    create: ['sadd @ 1 2'],
    templates: {
      'sadd srem sismember smismember': ['@ $n'],
      'scard smembers': ['@'],
      sscan: ['@ 0'],
      'sdiff sinter sunion': ['@ @'],
      'sdiffstore sinterstore sunionstore': ['@ @ @'],
      sintercard: ['2 @ @'],
      smove: ['@ @ $n'],
    },
  },
  zset: {
    create: ['zadd @ 1 f 2 g'],
    templates: {
      'zadd zincrby': ['@ $n $f'],
      'zcard zpopmax zpopmin': ['@'],
      'zscore zmscore zrank zrevrank zrem geohash geopos': ['@ $f'],
      'zcount zrangebyscore zremrangebyscore zrange zrevrange zremrangebyrank': ['@ 1 $n'],
      zrevrangebyscore: ['@ $n 1'],
      'zlexcount zrangebylex zremrangebylex': ['@ [g +'],
      zrevrangebylex: ['@ + -'],
      zrangestore: ['@ @ 0 -1'],
      zscan: ['@ 0'],
      'zdiff zinter zunion zintercard': ['2 @ @'],
      'zdiffstore zinterstore zunionstore': ['@ 2 @ @'],
      zmpop: ['2 @ @ min'],
      'bzpopmax bzpopmin': ['@ @ 0.01'],
      bzmpop: ['0.01 2 @ @ max'],
      geoadd: ['@ $n $n $f'],
      geodist: ['@ $f $f'],
      'georadius georadius_ro': ['@ 1 1 500 km asc'],
      'georadiusbymember georadiusbymember_ro': ['@ $f 500 km asc'],
      geosearch: ['@ fromlonlat 1 1 byradius 500 km asc'],
      geosearchstore: ['@ @ fromlonlat 1 1 byradius 500 km'],
    },
  },
  stream: {
    create: ['xadd @ 1-1 f 1', 'xadd @ 2-1 f 2', 'xgroup create @ group 0'],
    templates: {
      xadd: ['@ $x $f $v'],
      xlen: ['@'],
      xrange: ['@ - +'],
      xrevrange: ['@ + -'],
      'xdel xsetid': ['@ $x'],
      xdelex: ['@ ids 1 $x'],
      xtrim: ['@ maxlen $n'],
      xread: ['streams @ 0', 'block 5 streams @ @ $x $x'],
      xreadgroup: ['group group $f count 1 streams @ >', 'group group $f block 5 streams @ >'],
      xack: ['@ group $x'],
      xackdel: ['@ group ids 1 $x'],
      xnack: ['@ group fail ids 1 $x'],
      xclaim: ['@ group $f 0 $x'],
      xautoclaim: ['@ group $f 0 0'],
      xpending: ['@ group'],
      xcfgset: ['@ idmp-maxsize 10'],
      xidmprecord: ['@ producer $f $x'],
      'xgroup|create xgroup|setid': ['@ group 0'],
      'xgroup|destroy': ['@ group'],
      'xgroup|createconsumer xgroup|delconsumer': ['@ group $f'],
      'xinfo|groups xinfo|stream': ['@'],
    },
  },
  sketch: {
    create: ['pfadd @ a'],
    templates: { pfadd: ['@ $v'], 'pfcount pfmerge': ['@ @'] },
  },
  bloom: {
    create: ['bf.add @ a'],
    templates: {
      'bf.add bf.exists bf.madd bf.mexists': ['@ $v'],
      'bf.card bf.info bf.debug': ['@'],
      'bf.insert': ['@ items $v'],
      'bf.reserve': ['@ 0.01 100'],
      'bf.scandump': ['@ 0'],
    },
  },
  cuckoo: {
    create: ['cf.reserve @ 4000', 'cf.add @ a'],
    templates: {
      'cf.add cf.addnx cf.exists cf.mexists cf.count cf.del': ['@ $v'],
      'cf.info cf.debug cf.compact': ['@'],
      'cf.insert cf.insertnx': ['@ items $v'],
      'cf.reserve': ['@ 100'],
      'cf.scandump': ['@ 0'],
    },
  },
  counts: {
    create: ['cms.initbydim @ 1000 7', 'cms.incrby @ a 1'],
    templates: {
      'cms.incrby': ['@ $v $n'],
      'cms.query': ['@ $v'],
      'cms.info': ['@'],
      'cms.initbydim': ['@ 1000 7'],
      'cms.initbyprob': ['@ 0.002 0.01'],
      'cms.merge': ['@ 2 @ @ weights 1 $n'],
      'cms.scandump': ['@ 0'],
    },
  },
  top: {
    // With a decay of 1, no result depends on chance.
    create: ['topk.reserve @ 1000 1000 4 1', 'topk.add @ a'],
    templates: {
      'topk.add topk.query topk.count': ['@ $v'],
      'topk.incrby': ['@ $v $n'],
      'topk.list topk.info': ['@'],
      'topk.reserve': ['@ 2 8 4 1'],
      'topk.scandump': ['@ 0'],
    },
  },
  digest: {
    create: ['tdigest.create @ compression 10', 'tdigest.add @ 1 2'],
    templates: {
      'tdigest.add tdigest.cdf tdigest.rank tdigest.revrank tdigest.byrank tdigest.byrevrank': ['@ $n'],
      'tdigest.create tdigest.reset tdigest.min tdigest.max tdigest.info': ['@'],
      'tdigest.quantile': ['@ 0.5'],
      'tdigest.trimmed_mean': ['@ 0.1 0.9'],
      'tdigest.merge': ['@ 2 @ @'],
    },
  },
  series: {
    create: ['ts.add @ 1 5 duplicate_policy sum labels kind test'],
    templates: {
      'ts.create ts.alter': ['@ labels kind $f'],
      'ts.add': ['@ $n $n', '@ 900000 $n'],
      'ts.madd': ['@ $n $n @ 900000 $n'],
      'ts.incrby ts.decrby': ['@ $n timestamp 900000'],
      'ts.del': ['@ $n 3'],
      'ts.createrule': ['@ @ aggregation sum 2'],
      'ts.deleterule': ['@ @'],
      'ts.get': ['@', '@ latest'],
      'ts.range ts.revrange': ['@ 0 3', '@ - + latest count 2'],
      'ts.mget': ['filter kind=test', 'latest filter kind=test'],
      'ts.mrange ts.mrevrange': ['0 3 filter kind=test groupby kind reduce sum'],
      'ts.queryindex': ['kind=test'],
    },
  },
  json: {
    create: ['json.set @ $ {"a":[1,2],"n":1,"s":"x","b":true}'],
    templates: {
      'json.get json.resp json.objkeys json.objlen json.type': ['@'],
      'json.set json.merge json.numincrby json.nummultby json.numpowby': ['@ $.n $n'],
      'json.mset': ['@ $.n $n @ $.n $n'],
      'json.mget': ['@ @ $.n'],
      'json.arrappend json.arrindex': ['@ $.a $n'],
      'json.arrinsert json.arrtrim': ['@ $.a 0 $n'],
      'json.arrlen json.arrpop json.clear json.del json.forget json.debug|memory': ['@ $.a'],
      'json.strappend': ['@ $.s "y"'],
      'json.strlen': ['@ $.s'],
      'json.toggle': ['@ $.b'],
    },
  },
};

/** The commands that suit every family. */
export const GENERIC = {
  'del unlink exists touch rename renamenx': ['@ @'],
  'type ttl pttl expiretime pexpiretime hc.pexpiretime persist object|refcount object|encoding': ['@'],
  'expire pexpire': ['@ $l'],
  expireat: ['@ $s'],
  pexpireat: ['@ $m'],
  copy: ['@ @ replace', '@ @ db $d replace'],
  move: ['@ $d'],
  'restore restore-asking': ['@ 0 $dump replace'],
  'dbsize flushdb': [''],
  swapdb: ['0 1'],
  keys: ['*:?'],
  'unlink-match': ['@', '*:?', '*:? dryrun'],
  scan: ['0 match *:? count 10000'],
  'cluster|countkeysinslot': ['$slot'],
  'cluster|getkeysinslot': ['$slot 10'],
  'restore-to': ['$t match *:?', '$t match @', '$t match @ dryrun', '$t match @ into $d'],
  undo: ['from $t match *:?', 'from $t match @', 'from $t match @ dryrun'],
  'history-forget': ['match @ dryrun'],
  'history-scan': ['0 match @ from $t count 1000'],
  select: ['$d'],
  multi: ['; $c ; $c ; exec', '; $c ; dbsize ; exec'],
  exec: [''],
  discard: [''],
  watch: ['@ ; multi ; $c ; exec', '@ ; $c ; multi ; $c ; exec'],
  unwatch: [''],
  consistency: ['quorum $c', 'quorum dbsize'],
  traceparent: [`00-${'1'.repeat(32)}-${'2'.repeat(16)}-00 $c`],
  'client|reply': ['skip ; $c', 'off ; $c ; dbsize ; client reply on'],
};

/** The commands that do not use the keys, and are drawn less often. */
export const OTHERS = {
  flushall: [''],
  'ping asking readwrite client|getname client|getredir client|trackinginfo client|unpause command|count acl|whoami acl|users module|list pubsub|numpat pubsub|channels pubsub|shardchannels script|flush function|list function|flush script|kill function|kill store|policies slowlog|reset config|resetstat memory|purge':
    [''],
  'echo cluster|keyslot pubsub|numsub pubsub|shardnumsub client|setname client|capa': ['$f'],
  'publish spublish': ['$f $v'],
  'client|no-evict client|no-touch': ['off'],
  'client|setinfo': ['lib-name $f'],
  'client|tracking': ['off'],
  'client|caching': ['yes'],
  'client|unblock': ['999999'],
  'client|kill': ['id 999999'],
  'command|info command|docs': ['get'],
  'command|list': ['filterby pattern xr*'],
  'command|getkeys command|getkeysandflags': ['get k'],
  'replicaof slaveof': ['no one'],
  'config|get': ['slowlog-max-len'],
  'config|set': ['slowlog-max-len 100', 'slowlog-max-len 101'],
  'acl|setuser': ['user on'],
  'acl|getuser acl|deluser': ['user'],
  'acl|list': [''],
  'acl|cat': ['bitmap'],
  'acl|dryrun': ['user get k'],
  auth: ['default any'],
  'script|load': ['$confined', '$undeclared', '$reading'],
  'script|exists script|show': ['$confinedSha'],
  'script|debug': ['no'],
  'function|load': ['replace $library'],
  'function|delete': ['lib'],
  'store|create store|drop': ['other'],
  'store|alter': ['other ttl 1h'],
  // With a lower number, the reply is the number of replicas that happen to have the writes.
  wait: ['2 500'],
};

/** These are drawn too, but only the type of their reply is compared. */
export const VARYING = {
  'It also counts the keys that fill a store, which the twins evict differently.': { 'hc.dbsizes': [''] },
  'It is random.': {
    randomkey: [''],
    'hrandfield srandmember zrandmember': ['$k'],
    'acl|genpass': [''],
  },
  'It reports times, statistics or the state of processes.': {
    'time role lolwut lastsave client|id client|info client|list slowlog|get slowlog|len latency|latest latency|doctor latency|reset latency|histogram memory|stats memory|prefixes memory|doctor memory|malloc-stats acl|log function|stats store|advice store|list cluster_info cluster|info cluster|slots cluster|shards cluster|ring cluster|nodes cluster|myid cluster|myshardid cluster|members cluster|health cluster|moves cluster|events cluster|repairs cluster|leader cluster|epoch hotkeys':
      [''],
    info: ['keyspace'],
    hello: ['2', '3'],
    'latency|history latency|graph': ['command'],
    'cluster|replicas cluster|slaves': ['unknown'],
    'hstats hget_filter store|info': ['default'],
    'ft.info': ['index'],
    'ft.hybrid': ['index search * vsim @v $vector params 2 vector abcd'],
    'memory|usage object|freq object|idletime': ['$k'],
    'ts.info': ['$k'],
    'xinfo|consumers': ['$k group'],
    explain: ['type $k'],
    waitaof: ['0 0 10'],
  },
  'It has times of delivery or of expiry in binary form.': { dump: ['$k'], 'function|dump': [''] },
};

/** The commands that are not drawn, by reason. */
export const EXEMPT = {
  'Its reply depends on how many records other commands have logged.': 'hc.position',
  'It removes a random member.': 'spop',
  'It lets replicas answer reads, which may be stale.': 'readonly',
  'It ends the connection, or turns it into a stream of messages.':
    'quit reset shutdown monitor sync replconf subscribe unsubscribe psubscribe punsubscribe ssubscribe sunsubscribe',
  'It holds back the commands of all clients.': 'client|pause',
  'It needs a second server, or a file.': 'migrate config|rewrite acl|load acl|save',
  'It takes a payload or an id that only another command can produce.':
    'bf.loadchunk cf.loadchunk cms.loadchunk topk.loadchunk function|restore ft.cursor',
  'It starts work in the background whose progress the next call reports.':
    'save bgsave bgrewriteaof hfilter hset_filter',
  'It changes the members or the placement of the cluster.':
    'cluster|drain cluster|forget cluster|failover cluster|rebalance cluster|repair',
  'Its reply lists every command.': 'command',
  'It is a step of another command or of a tool, which sends it alone.':
    'hc.awaitreplicas hc.awaitothers hc.storereport hc.resetstat hc.filtercopy hc.checkpoint hc.lastcheckpoint hc.save hc.nodestats hc.search hc.tsread hc.tswrite hc.tsdump hc.tsload hc.prefixes hc.cut hc.restore hc.restoreex hc.changes hc.forgettable hc.undokey hc.relocate hc.cutread hc.cutkeys hc.backup|begin hc.backup|renew hc.backup|end hc.backup|record hc.backup|position hc.backup|changes hc.backup|fix hc.backup|cutover hc.backup|logs hc.backup|archive',
};
