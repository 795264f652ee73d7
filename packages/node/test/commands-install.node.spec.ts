import { chownSync } from 'node:fs'
import { expect, it, onTestFinished, vi } from 'vitest'
import { must, mycelium, Place } from './commands-kit.ts'

const PRINT = ['install', '--systemd', '--print']

it('a unit gets the directories from environment variables as explicit options', async () => {
  await using place = new Place()
  vi.stubEnv('MYCELIUM_DATA_DIR', place.path('one'))
  onTestFinished(() => void vi.unstubAllEnvs())
  const { stdout, stderr } = await mycelium(...PRINT)
  expect(stdout).toContain(
    ` up --data-dir ${place.path('one')} --config-dir ${place.path('etc')}\n`,
  )
  expect(stderr).toContain(`${place.path('one')} has no member yet`)
})

it.each(['keyPassphraseFile: /home/pi/secret', 'services: ["web=unix:/run/user/1000/web"]'])(
  'a unit can read the paths that the configuration names: %s',
  async (line) => {
    await using place = new Place()
    place.put('etc/config.yaml', line)
    expect(await must(...PRINT)).toMatch(/^ProtectHome=read-only$/m)
  },
)

it('a unit runs as the owner of the data directory', async () => {
  await using place = new Place()
  const at = ['--data-dir', place.path('one')]
  await must('init', '--name', 'garden', ...at)
  const uid = process.geteuid?.() || 1_000
  chownSync(place.path('one'), uid, -1)
  const { stdout, stderr } = await mycelium(...PRINT, ...at)
  expect(stdout).toContain(`\nUser=${uid}\n`)
  expect(stderr).not.toContain('no member')
})

it('prints the drop-in for a writable directory, but never for the root', async () => {
  expect(await must(...PRINT, '--writable', '/srv/nas/')).toBe(
    '[Service]\nReadWritePaths=-/srv/nas\n',
  )
  expect(await mycelium(...PRINT, '--writable', '/srv/..')).toMatchObject({ exitCode: 2 })
})

it("prints the drop-in for Kubernetes, and never changes another node's unit", async () => {
  await using place = new Place()
  expect(await must(...PRINT, '--kubernetes')).toMatch(/^\[Service\]\nNoNewPrivileges=no\n/)
  for (const wrong of [['--no-kubernetes'], ['--kubernetes', '--writable', '/srv']])
    expect(await mycelium(...PRINT, ...wrong)).toMatchObject({ exitCode: 2 })
  const install = ['install', '--systemd', '--data-dir', place.path('one')]
  expect((await mycelium(...install, '--kubernetes')).stderr).toContain('does not run the node of')
  expect(await must(...install, '--no-kubernetes')).toContain('has no drop-in')
})
