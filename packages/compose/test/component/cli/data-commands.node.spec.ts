import { once } from 'node:events'
import { mkdtempDisposableSync } from 'node:fs'
import { createServer, type Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Act } from '@mycelium/component/cli'
import { Command } from 'commander'
import { expect, it, onTestFinished, vi } from 'vitest'
import { addDataCommands } from '../../../src/component/cli/data-commands.ts'

it('data deploy-log waits for a silent daemon as long as a deploy does', async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'silent-'))
  await using daemon = createServer().listen(join(folder.path, 'mycelium.sock'))
  const act: Act =
    (action) =>
    async (...given) =>
      void (await action(given.at(-2) as never, { signal: new AbortController().signal } as never))
  const program = new Command()
  addDataCommands(program, act)
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] })
  onTestFinished(() => void vi.useRealTimers())
  const words = ['data', 'deploy-log', 'shop', '--data-dir', folder.path]
  const done = program.parseAsync(words, { from: 'user' })
  const [socket] = (await once(daemon, 'connection')) as [Socket]
  socket.on('error', () => {}).resume()
  vi.advanceTimersToNextTimer()
  await expect(done).rejects.toThrow(/\b120 s/)
})
