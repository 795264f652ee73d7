import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { fileURLToPath } from 'node:url'
import { EXIT_CONFLICT, EXIT_NOT_READY } from '@mycelium/component'
import { expect, it, onTestFinished, vi } from 'vitest'
import { BUNDLE } from '../../packages/node/test/bundle.ts'
import { must, mycelium, Place } from '../../packages/node/test/commands-kit.ts'

/** The timeout for one wait. A busy machine takes seconds to start a daemon. */
const PATIENCE = { timeout: 60_000, interval: 100 }
/** The timeout for the whole test, which may have to build the guest image first. */
const TEST_MS_MAX = 300_000

interface Deployed {
  readonly outcome: string
  readonly warnings: readonly string[]
  readonly plan?: { readonly hosts: readonly string[] }
  readonly vm?: { readonly state: string; readonly accelerator: string }
}

it(
  'an example manifest is planned without a node, refused, created once, and not recreated',
  async () => {
    const place = new Place()
    onTestFinished(() => place[Symbol.asyncDispose]())
    const at = ['--data-dir', place.path('node')]
    const file = fileURLToPath(
      new URL('../../components/vms/test/vectors/legacy-app-vm.yaml', import.meta.url),
    )
    const deploy = ['deploy', '-f', file, '--no-network', ...at]
    const ask = async (...options: string[]): Promise<Deployed> =>
      JSON.parse(await must(...deploy, ...options, '-o', 'json')) as Deployed

    const unasked = await ask('--plan')
    expect(unasked.outcome).toBe('planned')
    expect(unasked.warnings).toContainEqual(expect.stringMatching(/^memory: .* 10855 MiB .* 9216 /))

    await must('init', '--name', 'garden', ...at)
    const args = ['up', ...at, '--listen', '/ip4/127.0.0.1/tcp/0']
    const daemon = spawn(process.execPath, [BUNDLE, ...args], { stdio: 'ignore' })
    onTestFinished(async () => {
      // A VM's host process outlives its daemon, so stop the VM first.
      await mycelium('vm', 'stop', 'legacy-app-vm', ...at)
      const exited = once(daemon, 'exit')
      daemon.kill('SIGTERM')
      await exited
    })
    const small = ['--image', 'redis', '--memory', '128']
    await vi.waitUntil(async () => {
      const { exitCode, stdout } = await mycelium(...deploy, ...small, '--plan', '-o', 'json')
      return exitCode === 0 && (JSON.parse(stdout) as Deployed).plan?.hosts.length === 1
    }, PATIENCE)
    expect((await ask('--plan')).warnings).toContain(
      'there is no image ubuntu-20-04; there are redis, postgres',
    )
    const large = await mycelium(...deploy, '--image', 'redis', '--memory', `${2 ** 20}`)
    expect(large.exitCode).toBe(EXIT_NOT_READY)
    expect(large.stderr).toMatch(/a guest with 1048576 MiB needs \d+ MiB .*; there are \d+ MiB on /)

    const vm = { memoryMebibytes: 128, image: 'redis', pacing: { bufferBytes: 2 ** 30 } }
    const planned = await ask(...small, '--plan')
    const created = await ask(...small)
    expect(created).toMatchObject({ outcome: 'created', vm })
    // The plan, the result and the status either all warn of emulation, or none does.
    const isEmulated = created.vm?.accelerator === 'tcg'
    for (const { warnings } of [planned, created]) {
      expect(warnings.some((line) => /is emulated.* To do: /.test(line))).toBe(isEmulated)
    }
    expect(/^warning +VMs .* emulated.*\n +-> ./m.test(await must('status', ...at))).toBe(
      isEmulated,
    )
    expect(await ask(...small)).toMatchObject({ outcome: 'unchanged', vm })
    await vi.waitUntil(async () => (await ask(...small)).vm?.state === 'running', PATIENCE)
    const other = await mycelium(...deploy, '--image', 'redis')
    expect(other.exitCode).toBe(EXIT_CONFLICT)
    expect(other.stderr).toMatch(/with other settings: memory 128 MiB, not 8192 MiB\. .*--replace/)
  },
  TEST_MS_MAX,
)
