import { expect, it, onTestFinished, vi } from 'vitest'
import { RETRY_MS, RETRY_MS_MAX } from '../src/constants.ts'
import { createProvisioner } from '../src/index.ts'
import { CLAIM, CONTENT, NONE } from './objects.ts'

/** Sets up a provisioner with fake timers, so that time passes only when the test advances it. */
function setUp(make: () => Promise<void>) {
  vi.useFakeTimers()
  onTestFinished(() => void vi.useRealTimers())
  const calls: string[] = []
  const note = (what: string) => async (): Promise<void> => void calls.push(what)
  const api = {
    create: async (path: string, { message = '' }: { message?: string }) =>
      calls.push(`${path} ${message}`.trim()),
    patch: note('patch'),
    delete: note('delete'),
  }
  const volumes = {
    make: () => note('make')().then(make),
    allow: note('allow'),
    grow: note('grow'),
    erase: note('erase'),
  }
  const provisioner = createProvisioner({ api, volumes })
  const after = async (ms: number): Promise<string[]> => {
    await vi.advanceTimersByTimeAsync(ms)
    return calls.splice(0)
  }
  return { provisioner, after }
}

const WANTED = { ...NONE, claims: [CLAIM] }

it('a failure is reported once, and retried with backoff until it succeeds', async () => {
  let isFull = true
  const { provisioner, after } = setUp(async () =>
    isFull ? Promise.reject(new Error('no room')) : undefined,
  )
  provisioner.update(WANTED)
  expect(await after(0)).toEqual(['make', '/api/v1/namespaces/shop/events no room'])
  provisioner.update(WANTED)
  expect(await after(3.5 * RETRY_MS)).toEqual(['make', 'make'])
  await after(10 * RETRY_MS_MAX)
  isFull = false
  expect(await after(RETRY_MS_MAX)).toEqual(['make', 'allow', '/api/v1/persistentvolumes'])
  provisioner.update(WANTED)
  expect(await after(RETRY_MS_MAX)).toEqual([])
})

it('a volume whose claim is deleted during creation still gets its PersistentVolume', async () => {
  const made = Promise.withResolvers<void>()
  const { provisioner, after } = setUp(() => made.promise)
  provisioner.update(WANTED)
  await after(0)
  provisioner.update(NONE)
  made.resolve()
  expect(await after(0)).toEqual(['allow', '/api/v1/persistentvolumes'])
})

it('a provisioner without a store for snapshots says so', async () => {
  const { provisioner, after } = setUp(async () => {})
  provisioner.update({ ...NONE, snapshotContents: [CONTENT] })
  expect(await after(0)).toEqual([
    expect.stringContaining('events these volumes have no snapshots'),
  ])
})

it('nothing is attempted for a deleted claim, or after stopping', async () => {
  const { provisioner, after } = setUp(() => Promise.reject(new Error('no room')))
  provisioner.update(WANTED)
  await after(0)
  provisioner.update(NONE)
  expect(await after(RETRY_MS_MAX)).toEqual([])
  provisioner.update({
    ...NONE,
    claims: [{ ...CLAIM, spec: { ...CLAIM.spec, volumeMode: 'Block' } }],
  })
  expect(await after(0)).toEqual([expect.stringContaining('events volumeMode must be')])
  await provisioner[Symbol.asyncDispose]()
  provisioner.update(WANTED)
  expect(await after(RETRY_MS_MAX)).toEqual([])
})
