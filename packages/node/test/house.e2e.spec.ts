import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { chmodSync } from 'node:fs'
import { text } from 'node:stream/consumers'
import { fileURLToPath } from 'node:url'
import { whyNotContained } from '@mycelium/drills/testing'
import { makeImage } from '@mycelium/vms'
import { expect, it } from 'vitest'
import { BUNDLE } from './bundle.ts'
import { Place } from './commands-kit.ts'

const CONTAINER = ['--net', '--pid', '--fork', '--kill-child', '--mount-proc']
const PROGRAM = fileURLToPath(new URL('programs/house.ts', import.meta.url))

const why = process.geteuid?.() === 0 ? whyNotContained() : 'it needs root'

it.skipIf(why !== '')(
  `the house reaches a VM while its gateways fail${why && ` (not tried: ${why})`}`,
  { timeout: 600_000 },
  async ({ signal }) => {
    await makeImage('redis', { signal })
    await using place = new Place()
    chmodSync(place.folder, 0o711) // QEMU runs as another user
    const line = [process.execPath, '--conditions=@mycelium/source', PROGRAM, BUNDLE, place.folder]
    const child = spawn('unshare', [...CONTAINER, ...line], { signal, killSignal: 'SIGKILL' })
    const [said, complaint] = await Promise.all([
      text(child.stdout),
      text(child.stderr),
      once(child, 'exit'),
    ])
    expect(child.exitCode, said + complaint).toBe(0)
  },
)
