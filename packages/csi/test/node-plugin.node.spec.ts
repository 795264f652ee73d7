/**
 * Tests the plugin on its socket, with real mounts. A script that mounts a tmpfs replaces the CLI.
 */
import { spawnSync } from 'node:child_process'
import * as fs from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { callGrpc } from '@mycelium/test-support/grpc-call'
import { describe, expect, it, onTestFinished } from 'vitest'
import { createNodePlugin, DRIVER } from '../src/index.ts'
import * as csi from '../src/messages.ts'

const [INVALID_ARGUMENT, NOT_FOUND, ALREADY_EXISTS, FAILED_PRECONDITION, UNAVAILABLE] = [
  3, 5, 6, 9, 14,
]

/** The script logs its arguments. Unless forced, it fails with the code in the file `refusal`. */
const CLI = `cd "$(dirname "$0")"
echo "$2 $3$(case "$*" in *--force*) echo ' --force';; esac)" >>log
if [ -e refusal ] && [ "$4" != --force ]; then
  echo "{\\"code\\": \\"$(cat refusal)\\"}"; echo 'mycelium: it is refused' >&2; exit 1
fi
if [ "$2" = mount ]; then
  touch "$3.device"; mkdir -p "$4"; mount -t tmpfs -o size=1m "$PWD/$3.device" "$4"
else
  findmnt -rno TARGET -S "$PWD/$3.device" | xargs -r -n1 umount
fi`

function mayMount(): boolean {
  const folder = fs.mkdtempSync(join(tmpdir(), 'csi-'))
  const isMounted = spawnSync('mount', ['-t', 'tmpfs', 'probe', folder]).status === 0
  if (isMounted) spawnSync('umount', ['--lazy', folder])
  fs.rmdirSync(folder)
  return isMounted
}
const why = mayMount() ? '' : ' (not tried: this user may not mount)'

async function start() {
  const root = fs.realpathSync(fs.mkdtempSync(join(tmpdir(), 'csi-')))
  const at = (name: string): string => join(root, name)
  fs.writeFileSync(at('cli'), CLI)
  const command = ['sh', at('cli')]
  const init = { nodeName: 'ann', kubeletFolder: root, folder: at('notes'), command }
  const plugin = createNodePlugin(init)
  await plugin.start()
  onTestFinished(async () => {
    await plugin.releaseAll()
    await plugin[Symbol.asyncDispose]()
    fs.rmSync(root, { recursive: true })
  })
  const node = (method: string, request: Buffer) =>
    callGrpc(at('plugins/mycelium/csi.sock'), `/csi.v1.Node/Node${method}`, request)
  const staged = (flags: string[], path = 'staged') => ({
    volume_id: 'data',
    staging_target_path: at(path),
    volume_capability: { mount: { mount_flags: flags } },
  })
  return {
    at,
    node,
    plugin,
    log: () => fs.readFileSync(at('log'), 'utf8').trim().split('\n'),
    stage: (more: object = {}) => node('StageVolume', csi.Stage.encode({ ...staged([]), ...more })),
    publish: (pod: string, readonly: boolean, flags: string[] = []) =>
      node(
        'PublishVolume',
        csi.Publish.encode({ ...staged(flags), target_path: at(pod), readonly }),
      ),
    about: (method: string, path: string) =>
      node(method, csi.VolumeAt.encode({ volume_id: 'data', path: at(path) })),
  }
}

it('registers with a kubelet, and reports a rejected registration', async () => {
  const { at, plugin } = await start()
  const ask = (method: string, request: Buffer) =>
    callGrpc(
      at('plugins_registry/mycelium.sock'),
      `/pluginregistration.Registration/${method}`,
      request,
    )
  expect(plugin.status().trouble).toContain('no kubelet')
  expect(csi.Registration.decode(await ask('GetInfo', csi.Nothing.encode({})))).toMatchObject({
    name: DRIVER,
    endpoint: at('plugins/mycelium/csi.sock'),
  })
  const socketTime = () => fs.statSync(at('plugins_registry/mycelium.sock')).mtimeMs
  const refusedSocket = socketTime()
  await ask('NotifyRegistrationStatus', csi.Registered.encode({ error: 'too old' }))
  expect(plugin.status().trouble).toBe('the kubelet refuses it: too old')
  // The kubelet only asks again when a new socket appears.
  await expect.poll(socketTime, { timeout: 60_000 }).toBeGreaterThan(refusedSocket)
  await ask('NotifyRegistrationStatus', csi.Registered.encode({ plugin_registered: true }))
  expect(plugin.status().trouble).toBeUndefined()
})

it('rejects a directory whose path is too long for a socket', () => {
  const init = { nodeName: 'ann', folder: '/notes', kubeletFolder: `/${'a'.repeat(100)}` }
  expect(() => createNodePlugin(init)).toThrow(RangeError)
})

it.for([
  [{ volume_id: '--force' }, 'no volume can be named'],
  [{ staging_target_path: 'here' }, 'must be absolute'],
  [{ volume_capability: {} }, 'must be Filesystem'],
  [{ volume_capability: { mount: { fs_type: 'xfs' } } }, 'must be ext4'],
  [{ volume_capability: { mount: {}, access_mode: { mode: 5 } } }, 'ReadWriteOnce'],
] as const)('refuses to stage %j', async ([request, words]) => {
  const { stage } = await start()
  const message = expect.stringContaining(words)
  await expect(stage(request)).rejects.toMatchObject({ status: INVALID_ARGUMENT, message })
})

it.for([
  ['ERR_NODE_CONFLICT', FAILED_PRECONDITION, []],
  ['ERR_STORAGE_NOT_FOUND', NOT_FOUND, []],
  ['ERR_NODE_NOT_READY', UNAVAILABLE, ['unmount data --force']],
] as const)('after %s it unmounts only what may be mounted', async ([code, status, later]) => {
  const { at, log, plugin, stage } = await start()
  fs.writeFileSync(at('refusal'), code)
  await expect(stage()).rejects.toMatchObject({ status, message: `${status}: it is refused` })
  await plugin.releaseAll()
  expect(log()).toEqual(['mount data', ...later])
})

describe.skipIf(why)(`with mounts${why}`, () => {
  it('stages once and at one path, publishes, then unpublishes and unstages', async () => {
    const { about, at, log, publish, stage } = await start()
    await stage()
    await stage()
    await expect(stage({ staging_target_path: at('other') })).rejects.toMatchObject({
      status: FAILED_PRECONDITION,
    })
    await publish('pod', false)
    fs.writeFileSync(at('pod/file'), 'kept')
    expect(fs.readFileSync(at('staged/file'), 'utf8')).toBe('kept')
    const { usage } = csi.Stats.decode(await about('GetVolumeStats', 'pod'))
    expect(usage[0]).toMatchObject({ total: 2 ** 20, unit: csi.UNITS.bytes })
    await about('UnpublishVolume', 'pod')
    await about('UnpublishVolume', 'pod')
    await expect(about('GetVolumeStats', 'pod')).rejects.toMatchObject({ status: NOT_FOUND })
    await about('UnstageVolume', 'other')
    expect(log()).toEqual(['mount data'])
    await about('UnstageVolume', 'staged')
    expect(log()).toEqual(['mount data', 'unmount data'])
  })

  it.for([true, false])('republishes only with the same readonly: %s', async (readonly) => {
    const { publish } = await start()
    await publish('pod', readonly)
    await publish('pod', readonly)
    await expect(publish('pod', !readonly)).rejects.toMatchObject({ status: ALREADY_EXISTS })
  })

  it('republishes a volume that its mount options made read-only', async () => {
    const { at, publish } = await start()
    await publish('pod', false, ['ro'])
    await publish('pod', false, ['ro'])
    expect(() => fs.writeFileSync(at('pod/file'), '')).toThrow('EROFS')
  })

  it('releases a volume if its mount options are invalid', async () => {
    const { log, publish } = await start()
    await expect(publish('pod', false, ['nonsense'])).rejects.toMatchObject({ status: UNAVAILABLE })
    expect(log()).toEqual(['mount data', 'unmount data'])
  })

  it('remounts a lost mount, and forces a release only if an orderly one fails', async () => {
    const { at, log, plugin, publish, stage } = await start()
    await stage()
    spawnSync('umount', ['--lazy', at('staged')])
    await publish('pod', false)
    expect(log()).toEqual(['mount data', 'unmount data', 'mount data'])
    fs.writeFileSync(at('refusal'), 'ERR_NODE_NOT_READY')
    await plugin.releaseAll({ isOrderly: true })
    expect(log().slice(3)).toEqual(['unmount data', 'unmount data --force'])
  })
})
