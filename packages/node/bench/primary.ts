/**
 * Compares the shared state with etcd. Each has 3 durable members on this machine and the same file
 * system, with default timeouts and the same load program. Blocks alternate, and each starts new,
 * empty members.
 *
 * Their security differs. All our connections, including the client's, use mutual TLS 1.3 with the
 * network's certificates. That session authenticates writes to user keys, so none is signed. etcd's
 * default is plain text, and anyone who reaches the port may write.
 *
 * Run `node packages/node/bench/primary.ts` for a subset; see its `--help`.
 */
import { mkdirSync, rmSync } from 'node:fs'
import { cpus, loadavg } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { median, spread } from '@mycelium/test-support/statistics'
import { argumentFault } from '@mycelium/test-support/system'
import { type BlockInit, measureBlock, type Sample } from './primary/block.ts'
import type { Contender } from './primary/contender.ts'
import { createEtcdContender } from './primary/etcd.ts'
import { createMyceliumContender } from './primary/mycelium.ts'
import { createDiskFolder, end, findProgram } from './primary/setting.ts'

const BLOCKS = 5

/** Notes on how the security of a put differs between the two. */
const SIGNED = [
  'mycelium: each connection is TLS 1.3 with certificates at both ends; no put of a user is signed',
  'etcd: plain text, nobody proves who he is, nothing is signed',
]

const EXIT_FAILED = 1
const EXIT_USAGE = 2

const USAGE = `usage: node packages/node/bench/primary.ts [--only NAME] [--blocks N] [--seconds N]
         [--callers N] [-o table|json]

Measures what npm run bench -- primary does, or less. Builds nothing.

  --only NAME          etcd or mycelium alone
  --blocks N           of each, 1 to 100 (default: ${BLOCKS})
  --seconds N          of each kind of load, 1 to 60 (default: 3, or 2 of gets alone)
  --callers N          only the puts of so many callers, 1 to 1024
  -o, --output FORMAT  table or json (default: table)
  -h, --help           this text`

/** One contender's values for one measurement, across all blocks. */
interface Series {
  readonly name: string
  readonly unit: string
  readonly values: number[]
}

type Start = (folder: string) => Promise<Contender>

/** Measures both. Exits with code 3 if the machine lacks a requirement. */
export async function bench(): Promise<readonly object[]> {
  const etcd = findProgram()
  const startEtcd: Start = (folder) => createEtcdContender(etcd, folder)
  const init = { blocks: BLOCKS }
  const [ours = [], peers = []] = await alternate([createMyceliumContender, startEtcd], init)
  return ours.map(({ name, unit, values }) => {
    const peer = peers.find((series) => series.name === name)?.values ?? []
    return {
      ...{ name, unit, samples: values.length, ours: median(values), oursSpread: spread(values) },
      ...{ peerName: etcd.name, peer: median(peer) },
    }
  })
}

interface AlternateInit extends BlockInit {
  /** The number of blocks per contender. */
  readonly blocks: number
}

/** Runs blocks of the contenders in turn. @returns the series of each */
async function alternate(
  starts: readonly Start[],
  { blocks, ...init }: AlternateInit,
): Promise<readonly (readonly Series[])[]> {
  using folder = createDiskFolder()
  const samples = starts.map((): Sample[] => [])
  for (const line of SIGNED) console.error(line)
  for (let block = 0; block < blocks; block++) {
    for (const [index, start] of starts.entries()) {
      const own = join(folder.path, `${block}-${index}`)
      mkdirSync(own)
      const contender = await start(own)
      console.error(`${contender.name}: block ${block + 1} of ${blocks}`)
      samples[index]?.push(...(await measureBlock(contender, init)))
      rmSync(own, { recursive: true })
    }
  }
  return samples.map(seriesOf)
}

function seriesOf(samples: readonly Sample[]): readonly Series[] {
  const all = new Map<string, Series>()
  const worst = new Set<string>()
  for (const { name, unit, value, isWorstShown } of samples) {
    const series = all.get(name) ?? { name, unit, values: [] }
    series.values.push(value)
    all.set(name, series)
    if (isWorstShown) worst.add(name)
  }
  return [...all.values()].flatMap((series) => {
    const { name, unit, values } = series
    if (!worst.has(name)) return [series]
    const greatest = { name: `${name}, worst of ${values.length}`, unit }
    return [series, { ...greatest, values: [Math.max(...values)] }]
  })
}

interface Options extends AlternateInit {
  readonly only: string | undefined
  readonly isJson: boolean
}

/** Parses the arguments of a standalone run, and exits if they are invalid. */
function readArguments(): Options {
  try {
    const { only, blocks, seconds, callers, output, help } = parseArgs({
      options: {
        only: { type: 'string' },
        blocks: { type: 'string', default: String(BLOCKS) },
        seconds: { type: 'string' },
        callers: { type: 'string' },
        output: { type: 'string', short: 'o', default: 'table' },
        help: { type: 'boolean', short: 'h', default: false },
      },
    }).values
    if (help) {
      console.log(USAGE)
      process.exit(0)
    }
    if (only !== undefined && only !== 'etcd' && only !== 'mycelium') {
      throw new RangeError(`--only must be etcd or mycelium, got ${only}`)
    }
    if (output !== 'table' && output !== 'json') {
      throw new RangeError(`--output must be table or json, got ${output}`)
    }
    return {
      only,
      blocks: countOf('--blocks', blocks, 100),
      seconds: seconds === undefined ? undefined : countOf('--seconds', seconds, 60),
      callers: callers === undefined ? undefined : countOf('--callers', callers, 1_024),
      isJson: output === 'json',
    }
  } catch (error) {
    return end(argumentFault(error), EXIT_USAGE)
  }
}

function countOf(flag: string, text: string, max: number): number {
  const count = /^[1-9][0-9]*$/.test(text) ? Number(text) : 0
  if (count < 1 || count > max) throw new RangeError(`${flag} must be 1 to ${max}, got ${text}`)
  return count
}

async function measure({ only, isJson, ...init }: Options): Promise<void> {
  const etcd = only === 'mycelium' ? undefined : findProgram()
  const starts: Start[] = []
  if (only !== 'etcd') starts.push(createMyceliumContender)
  if (etcd) starts.push((folder) => createEtcdContender(etcd, folder))
  const before = loadavg()[0]
  const all = await alternate(starts, init)
  const machine = `${cpus().length} x ${cpus()[0]?.model.trim() ?? 'unknown processor'}`
  const load = `load ${before?.toFixed(1)} before and ${loadavg()[0]?.toFixed(1)} after`
  const names = [...(only === 'etcd' ? [] : ['mycelium']), ...(etcd ? [etcd.name] : [])]
  const figures = all.flatMap((series, index) =>
    series.map(({ name, unit, values }) => ({
      ...{ of: names[index], name, unit, samples: values.length },
      ...{ median: median(values), spread: spread(values) },
    })),
  )
  if (isJson) {
    console.log(JSON.stringify({ machine, load, node: process.version, figures }))
    return
  }
  const number = (value: number): string =>
    value.toLocaleString('en', { maximumSignificantDigits: value >= 1e3 ? 6 : 4 })
  // Group the figures by name.
  const order = figures.toSorted((one, other) => rank(figures, one) - rank(figures, other))
  for (const { of, name, unit, samples, median: middle, spread: width } of order) {
    const spreadText = `(median of ${samples}, spread ${number(width)})`
    console.log(`${name}: ${of}: ${number(middle)} ${unit} ${spreadText}`)
  }
  console.log(`${machine}, ${load}, Node ${process.version}`)
}

/** Returns the index of the first figure with this name. */
function rank(figures: readonly { readonly name: string }[], { name }: { name: string }): number {
  return figures.findIndex((figure) => figure.name === name)
}

if (import.meta.main) {
  await measure(readArguments()).catch((error: unknown) =>
    end(error instanceof Error ? error.message : String(error), EXIT_FAILED),
  )
}
