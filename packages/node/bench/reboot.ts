/**
 * Pulls the plug of the machine that runs an nginx project, and measures the time until a client on
 * the LAN gets an answer, with its phases. It also measures the first deploy of a project on
 * machines that have the system already. It needs root. Release 1b4e6eed is the baseline.
 *
 * - `BENCH_KIND`: some of `disk,restart,deploy`.
 * - `BENCH_ROUNDS`: the alternating blocks of each version, 3 by default. Each gives one sample.
 * - `BENCH_RELEASE`: a built checkout of 1b4e6eed. Without it, the first run builds one.
 */
import { execFile } from 'node:child_process'
import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import type { DrillNode } from '@mycelium/drills/testing'
import { prepareContainerArchive } from '@mycelium/images'
import { benchKinds, benchNumber } from '@mycelium/test-support/bench-settings'
import { buildRelease } from '@mycelium/test-support/release-checkouts'
import { root } from '@mycelium/test-support/system'
import { type CheckoutLan, formLanOf } from './lan/checkout-lan.ts'
import { figure, interruption } from './lan/kit.ts'

const RELEASE = '1b4e6eed'
const KINDS = ['disk', 'restart', 'deploy'] as const
const ANSWER_MS_MAX = 600_000
const PHASES_MS_MAX = 30_000
const COMPOSE = `services:
  web:
    image: mycelium-nginx:1
    ports: ["8080:80"]
`

type Kind = (typeof KINDS)[number]

interface Sample {
  readonly kind: Kind
  readonly seconds: number
  /** The release does not record them. */
  readonly phasesMs?: Readonly<Record<string, number>>
}

async function secondsOf(work: () => Promise<unknown>): Promise<number> {
  const startedAt = performance.now()
  await work()
  return (performance.now() - startedAt) / 1_000
}

/** Returns the seconds that the command took, which ends when the project's port answers. */
async function deploy(
  { lan, folder }: CheckoutLan,
  name: string,
  options: readonly string[] = [],
): Promise<number> {
  const { archivePath } = await prepareContainerArchive('nginx')
  await mkdir(join(folder, name))
  await writeFile(join(folder, name, 'compose.yaml'), COMPOSE)
  const line = ['deploy', join(folder, name), '--yes', '--archive', archivePath, ...options]
  return await secondsOf(() => lan.nodes[0].type(line))
}

async function phasesOf(
  { lan }: CheckoutLan,
  { node, name }: { readonly node: DrillNode; readonly name: string },
): Promise<Readonly<Record<string, number>>> {
  let phasesMs: Sample['phasesMs']
  const read = async (): Promise<string | undefined> => {
    const { events } = await node.command('events.list', { type: 'vm.recovered' })
    phasesMs = events.find(({ subject }) => subject === name)?.stepsMs
    return phasesMs ? undefined : 'the history does not have them'
  }
  await lan.formation.wait(read, 'the phases of the reboot', PHASES_MS_MAX)
  return phasesMs ?? {}
}

async function pullPlug(
  place: CheckoutLan,
  kind: Exclude<Kind, 'deploy'>,
  { hasPhases, signal }: { readonly hasPhases: boolean; readonly signal: AbortSignal },
): Promise<Sample & { readonly failed: DrillNode }> {
  const { lan } = place
  await deploy(place, kind, ['--survive', kind])
  const { runner, address } = await lan.waitProtected(kind)
  const client = [join(import.meta.dirname, 'reboot/client.ts'), `http://${address}:8080/`]
  const [program = '', ...args] = [...lan.laptop.prefix, process.execPath, ...client]
  const seconds = await secondsOf(async () => {
    await runner.pullPlug()
    await promisify(execFile)(program, args, { signal, timeout: ANSWER_MS_MAX })
  })
  const survivor = { node: lan.otherThan(runner), name: kind }
  const phases = hasPhases && { phasesMs: await phasesOf(place, survivor) }
  return { kind, seconds, ...phases, failed: runner }
}

/** Measures each kind once. Only one project exists at a time. */
async function measureBlock(
  checkout: string,
  kinds: readonly Kind[],
  signal: AbortSignal,
): Promise<Sample[]> {
  await using ends = new AsyncDisposableStack()
  const place = await formLanOf(checkout, { ends, signal })
  const { lan } = place
  const remove = async (name: string): Promise<void> => {
    await lan.waitProtected(name)
    await lan.nodes[0].type(['rm', name, '--volumes'])
  }
  if (kinds[0] === 'deploy') {
    // This project brings the system to both machines.
    await deploy(place, 'first')
    await remove('first')
  }
  const samples: Sample[] = []
  for (const kind of kinds) {
    const { failed, ...sample } =
      kind === 'deploy'
        ? { kind, seconds: await deploy(place, 'another'), failed: undefined }
        : await pullPlug(place, kind, { hasPhases: checkout === root, signal })
    console.error(checkout === root ? 'this checkout' : RELEASE, JSON.stringify(sample))
    samples.push(sample)
    if (kind === kinds.at(-1)) break
    await failed?.restorePower()
    await remove(kind)
  }
  return samples
}

function figuresOf(kind: Kind, ours: readonly Sample[], peer: readonly Sample[]): object[] {
  const [own = [], others = []] = [ours, peer].map((all) => all.filter((one) => one.kind === kind))
  const [seconds = [], baseline = []] = [own, others].map((all) => all.map((one) => one.seconds))
  if (kind === 'deploy') return [figure('first deploy', 's', seconds, RELEASE, baseline)]
  const phases = new Set(own.flatMap(({ phasesMs = {} }) => Object.keys(phasesMs)))
  return [
    figure(`${kind}: pulled plug`, 's', seconds, RELEASE, baseline),
    ...[...phases].map((phase) => {
      const parts = own.map(({ phasesMs }) => (phasesMs?.[phase] ?? 0) / 1_000)
      return figure(`${kind}: ${phase}`, 's', parts, 'the whole wait', seconds)
    }),
  ]
}

export async function bench(): Promise<readonly object[]> {
  const kinds = benchKinds(KINDS)
  const release = process.env['BENCH_RELEASE'] ?? buildRelease(RELEASE)
  const signal = interruption()
  const [ours, peer]: [Sample[], Sample[]] = [[], []]
  for (let round = 0; round < benchNumber('ROUNDS', 3); round++) {
    ours.push(...(await measureBlock(root, kinds, signal)))
    peer.push(...(await measureBlock(release, kinds, signal)))
  }
  return kinds.flatMap((kind) => figuresOf(kind, ours, peer))
}
