/** Runs the demo and the failover drill with real guests. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { chmodSync, mkdtempSync, readdirSync, rmSync, symlinkSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { text } from 'node:stream/consumers'
import { fileURLToPath } from 'node:url'
import { EXIT_NOT_READY } from '@mycelium/component'
import {
  type FailoverReport,
  type MajorityReport,
  type RebalanceReport,
  type RebootReport,
  type ServiceReport,
  whyNotContained,
} from '@mycelium/drills/testing'
import { probeQemu } from '@mycelium/endophyte'
import { VM_TTL_MS } from '@mycelium/lan/core'
import { IS_LONG_FORM, ONLY_LONG, shortOrLong } from '@mycelium/test-support/long-form'
import { describe, expect, it, onTestFinished } from 'vitest'
import { BUNDLE, NO_CACHE } from '../../packages/node/test/bundle.ts'

const SOURCES = ['--conditions=@mycelium/source']

const figure = expect.any(Number) as number

async function mycelium<Report>(
  args: readonly string[],
  env: NodeJS.ProcessEnv = {},
): Promise<{
  readonly code: number | null
  readonly report: Report
  readonly progress: string
  readonly files: readonly string[]
}> {
  const folder = mkdtempSync(join(tmpdir(), 'failover-e2e-'))
  chmodSync(folder, 0o711) // under root, QEMU runs as another user
  const child = spawn(process.execPath, [BUNDLE, ...args, '-o', 'json'], {
    stdio: ['ignore', 'pipe', 'pipe'],
    env: { ...process.env, ...env, TMPDIR: folder },
  })
  onTestFinished(() => {
    child.kill('SIGKILL')
    rmSync(folder, { recursive: true, force: true })
  })
  const [output, progress, [code]] = await Promise.all([
    text(child.stdout),
    text(child.stderr),
    once(child, 'exit') as Promise<[number | null]>,
  ])
  const report = JSON.parse(output) as Report
  return { code, report, progress, files: readdirSync(folder) }
}

/**
 * The timeout allows for forming a network, booting a guest and protecting it after each failure.
 */
const TIMEOUT_MS = 600_000

const why = whyNotContained()
const name = `a VM on a network${why && ` (not tried: ${why})`}`

it('without unshare(1) the demo runs only a guest, and reports what it cannot show', async () => {
  const programs = mkdtempSync(join(tmpdir(), 'demo-path-'))
  chmodSync(programs, 0o711) // for QEMU, as above
  onTestFinished(() => {
    rmSync(programs, { recursive: true })
  })
  const { binary } = await probeQemu()
  symlinkSync(binary, join(programs, basename(binary)))
  const run = await mycelium<FailoverReport>(['demo', '--kills', '0', '--seconds', '1'], {
    PATH: programs,
  })
  expect(run.code, run.progress).toBe(EXIT_NOT_READY)
  expect(run.report).toMatchObject({ ok: false, connectionSurvived: null })
  expect(run.report.failures).toEqual([expect.stringMatching(/^that connections survive cannot/)])
  expect(run.progress).toMatch(/^protected: node-2 holds the memory of node-1/m)
})

describe.skipIf(why !== '')(name, { timeout: TIMEOUT_MS }, () => {
  // check:first-command covers the failures `node` and `plug`. `loss` waits 30 s for a replacement.
  it('with Redis loses no key or connection in a restart, a move and a partition', async () => {
    const deaths = ['daemon', 'move', 'cut']
    const kills = ['--kills', `${deaths.length}`, '--deaths', deaths.join()]
    const args = ['drill', 'failover', '--seconds', '1', ...kills]
    const hasStayed = (how: string): boolean => how === 'daemon'
    const { code, report, progress, files } = await mycelium<FailoverReport>(args)
    expect(report, progress).toEqual({
      schema: 'mycelium.drill.failover/1',
      ok: true,
      accel: expect.stringMatching(/^(?:kvm|tcg)$/) as unknown,
      guestMemoryBytes: 2 ** 28,
      backups: 1,
      acknowledged: figure,
      missing: 0,
      duplicated: 0,
      connectionSurvived: true,
      secondCopies: 0,
      falseAlarms: { takeovers: figure, standbys: figure, elections: figure },
      clientGapMs: deaths.map(() => figure),
      packetsReleased: figure,
      packetsDropped: figure,
      pauseMsMedian: figure,
      lagMsMedian: figure,
      backlogBytesMax: figure,
      kills: deaths.map((how) => ({
        how,
        ledPrimary: expect.any(Boolean) as unknown,
        detectMs: hasStayed(how) ? null : figure,
        leaseMs: hasStayed(how) ? null : figure,
        loadMs: hasStayed(how) ? null : figure,
        blackoutMs: how === 'move' ? figure : null,
        clientGapMs: figure,
      })),
      failures: [],
    })
    expect({ code, files }).toEqual({ code: 0, files: [] })
  })

  // In the short form, compose.e2e fails one of two machines under a guest.
  it.skipIf(ONLY_LONG)(
    `--two: survives losing the leader of two machines${ONLY_LONG}`,
    async () => {
      const ranVms = [true, false]
      const args = ['drill', 'failover', '--two', '--seconds', '1', '--kills', `${ranVms.length}`]
      const { code, report, progress, files } = await mycelium<FailoverReport>(args)
      expect(report, progress).toMatchObject({
        failures: [],
        missing: 0,
        connectionSurvived: true,
        kills: ranVms.map((ranVm) => ({ how: 'plug', ranVm })),
      })
      expect({ code, files }).toEqual({ code: 0, files: [] })
    },
  )

  it('--running: uses an existing network, and deletes its VMs', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'running-e2e-'))
    chmodSync(folder, 0o711)
    onTestFinished(() => {
      rmSync(folder, { recursive: true, force: true })
    })
    const program = fileURLToPath(new URL('../support/programs/running-drill.ts', import.meta.url))
    const line = ['--pid', '--fork', '--kill-child', '--mount-proc', process.execPath]
    const child = spawn('unshare', [...line, ...SOURCES, program, BUNDLE, folder])
    const [output, progress] = await Promise.all([text(child.stdout), text(child.stderr)])
    const lines = output
      .trimEnd()
      .split('\n')
      .map((one) => JSON.parse(one || 'null') as unknown)
    const [report, reportWithoutRoot] = lines
    expect(report, progress).toMatchObject({
      schema: 'mycelium.drill.failover/1',
      ok: true,
      connectionSurvived: true,
      missing: 0,
      kills: [{ how: 'failover' }, { how: 'move' }],
    })
    expect(lines.at(-1), progress).toEqual([])
    if (!IS_LONG_FORM) return
    expect(reportWithoutRoot, progress).toMatchObject({
      ok: true,
      connectionSurvived: true,
      missing: 0,
      kills: [{ how: 'failover' }],
    })
  })

  it('a service loses no stream if links or a relay fail, no request if a node does', async () => {
    const { code, report, progress, files } = await mycelium<ServiceReport>(
      ['drill', 'service'],
      NO_CACHE,
    )
    expect(report, progress).toEqual({
      schema: 'mycelium.drill.service/1',
      ok: true,
      links: [3, 1],
      downloadGapMs: figure,
      sessionGapMs: figure,
      requestMs: figure,
      failures: [],
    })
    expect({ code, files }).toEqual({ code: 0, files: [] })
  })

  it('on a volume boots elsewhere with every committed row', async () => {
    const deaths = shortOrLong(['cut'], ['cut', 'daemon'])
    const drill = `drill failover --survive disk --kills ${deaths.length} --seconds 1 --deaths`
    const { code, report, progress, files } = await mycelium<RebootReport>([
      ...drill.split(' '),
      deaths.join(),
    ])
    expect(report, progress).toMatchObject({
      ok: true,
      bootMs: figure,
      kills: deaths.map((how) => ({ how, commitMs: how === 'daemon' ? null : figure })),
      missing: 0,
      secondCopies: 0,
    })
    expect({ code, files }).toEqual({ code: 0, files: [] })
  })

  it.skipIf(ONLY_LONG)(`separates two busy guests by their load${ONLY_LONG}`, async () => {
    const { code, report, progress, files } = await mycelium<RebalanceReport>([
      'drill',
      'rebalance',
    ])
    expect(report, progress).toMatchObject({
      schema: 'mycelium.drill.rebalance/1',
      ok: true,
      guests: [{ missing: 0 }, { missing: 0 }],
    })
    expect(report.moves[0]).toMatch(/ needs \d+ % of its CPU time/)
    expect(new Set(report.guests.map(({ node }) => node)).size).toBe(2)
    expect({ code, files }).toEqual({ code: 0, files: [] })
  })

  it('is silent without a majority, goes on afterwards, and keeps flushed data', async () => {
    const { code, report, progress, files } = await mycelium<MajorityReport>(['drill', 'majority'])
    expect(report, progress).toEqual({
      schema: 'mycelium.drill.majority/1',
      ok: true,
      accel: expect.stringMatching(/^(?:kvm|tcg)$/) as unknown,
      ttlMs: VM_TTL_MS,
      stopMs: figure,
      acknowledged: figure,
      missing: 0,
      failures: [],
    })
    expect({ code, files }).toEqual({ code: 0, files: [] })
  })
})
