import { doctor, renderReport } from '@mycelium/drills/testing'
import { IS_LONG_FORM } from '@mycelium/test-support/long-form'
import { startStallingMirror } from '@mycelium/test-support/stalling-mirror'
import { expect, onTestFinished, test, vi } from 'vitest'
import { run } from '../../packages/node/src/cli.ts'

test('examines this machine', async () => {
  const report = await doctor()
  // This machine meets the demo's requirements, or its end-to-end test could not pass either.
  expect(report.checks.filter(({ status }) => status === 'fail')).toEqual([])
  expect(report.ok).toBe(true)
  expect(report.checks.map(({ name }) => name)).toEqual([
    'kernel',
    'dirty pages',
    'ptrace',
    'QEMU',
    'guest image',
    'KVM',
    'memory',
    '/dev/shm',
    'network',
    'gateway',
    'TMPDIR',
    'user',
    'page size',
    'clock',
  ])
  expect(renderReport(report)).toHaveLength(report.checks.length + 1)
})

test('with no programs on PATH, says what is missing and what to do', async () => {
  const path = process.env['PATH']
  process.env['PATH'] = '/nowhere'
  try {
    const report = await doctor()
    const qemu = report.checks.find(({ name }) => name === 'QEMU')
    expect(qemu).toMatchObject({ status: 'fail' })
    expect(qemu?.fix).toMatch(/^sudo apt-get install qemu-system-/)
    const line = renderReport(report).find((text) => /^fail +QEMU /.test(text))
    expect(line?.match(/apt-get/g)).toHaveLength(1)
    expect(line).toMatch(/qemu-system-\w+ is not installed {2}-> sudo/)
    expect(report.checks.find(({ name }) => name === 'KVM')?.detail).toMatch(/^not tried/)
    expect(report.ok).toBe(false)
  } finally {
    process.env['PATH'] = path
  }
})

test('doctor and demo report an unusable temporary directory in the same words', async () => {
  const before = process.env['TMPDIR']
  process.env['TMPDIR'] = '/nowhere/at-all'
  try {
    const problem = 'the temporary directory /nowhere/at-all does not exist'
    const fix = 'mkdir -p /nowhere/at-all, or set TMPDIR'
    const { ok, checks } = await doctor()
    expect(ok).toBe(false)
    expect(checks.find(({ name }) => name === 'TMPDIR')).toEqual({
      name: 'TMPDIR',
      status: 'fail',
      detail: problem,
      fix,
    })
    let complaint = ''
    const stderr = { write: (text: string) => (complaint += text) }
    expect(await run(['demo'], { stdout: { write: () => expect.unreachable() }, stderr })).toBe(3)
    expect(complaint).toBe(`mycelium: ${problem}. To do: ${fix}\n`)
  } finally {
    if (before === undefined) delete process.env['TMPDIR']
    else process.env['TMPDIR'] = before
  }
})

test('without a terminal, it says what it would download, and contacts no server', async () => {
  await using mirror = await startStallingMirror()
  vi.stubEnv('APT_CONFIG', mirror.aptConfig).stubEnv('XDG_CACHE_HOME', mirror.cacheFolder)
  onTestFinished(() => void vi.unstubAllEnvs())
  let output = ''
  const stdout = { write: (text: string) => (output += text) }
  expect(await run(['doctor'], { stdout, stderr: stdout }), output).toBe(0)
  expect(output).toMatch(/^warn +guest image .* download of a Linux kernel .* doctor --download$/m)
  expect(await Promise.race([mirror.requested, Promise.resolve('nobody')])).toBe('nobody')
})

// The timeout is three times the 15 s that are promised.
test('offline, it announces its download, warns, and passes', { timeout: 45_000 }, async () => {
  await using mirror = await startStallingMirror()
  // Only the long form waits for a silent server.
  if (!IS_LONG_FORM) mirror.close()
  vi.stubEnv('APT_CONFIG', mirror.aptConfig).stubEnv('XDG_CACHE_HOME', mirror.cacheFolder)
  onTestFinished(() => void vi.unstubAllEnvs())
  let output = ''
  const stdout = { write: (text: string) => (output += text) }
  expect(await run(['doctor', '--download'], { stdout, stderr: stdout }), output).toBe(0)
  expect(output).toMatch(/^downloading for guests: /m)
  expect(output).toMatch(/^warn +guest image +this machine seems to be offline/m)
})

test('rejects with the abort reason', async () => {
  const reason = new Error('enough')
  await expect(doctor({ signal: AbortSignal.abort(reason) })).rejects.toBe(reason)
})

test('the command prints the report, as lines or as JSON', async () => {
  for (const args of [['doctor'], ['-o', 'json', 'doctor']]) {
    let output = ''
    const stdout = { write: (text: string) => (output += text) }
    expect(await run(args, { stdout, stderr: { write: () => {} } })).toBe(0)
    if (args.length === 1) expect(output).toMatch(/^ok {4}kernel {7}Linux /)
    else
      expect(JSON.parse(output)).toMatchObject({
        schema: 'mycelium.doctor/1',
        ok: true,
        checks: { length: 14 },
      })
  }
})
