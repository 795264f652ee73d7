import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Segment } from '@mycelium/gateway'
import { createSystemClock } from '@mycelium/identity'
import { expect, it, onTestFinished, vi } from 'vitest'
import { OptionalPasst } from '../../../src/component/gateway/optional-passt.ts'

const PATIENCE = { timeout: 20_000 }
const GATEWAY = { mac: '52:54:0a:4d:00:01', address: '10.77.0.1/24', isAnswer: () => false }
const GUEST = { mac: '52:54:0a:4d:00:02', address: '10.77.0.2', reachedAt: '127.77.0.2', ports: [] }
/** A fake passt that echoes every frame, including the one that introduces the guest. */
const ECHO = '#!/bin/sh\nexec /bin/cat <&3 >&3\n'

it('delivers the frames of a passt that was installed after the gateway opened', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'optional-passt-'))
  vi.stubEnv('PATH', directory)
  const tap: Segment = { send: () => {}, receive: () => {}, close: () => {} }
  const deps = { clock: createSystemClock(), logger: { log: () => {} } }
  const segment = new OptionalPasst(deps, tap, GATEWAY)
  onTestFinished(() => {
    segment.close()
    vi.unstubAllEnvs()
    rmSync(directory, { recursive: true })
  })
  const deliver = vi.fn()
  segment.receive(deliver, () => {})
  expect(segment.passt).toBeUndefined()

  writeFileSync(join(directory, 'passt'), ECHO, { mode: 0o755 })
  await vi.waitFor(() => {
    segment.poll()
    expect(segment.passt).toBeDefined()
  }, PATIENCE)
  segment.passt?.setGuests([GUEST])
  await vi.waitFor(() => expect(deliver).toHaveBeenCalled(), PATIENCE)
})
