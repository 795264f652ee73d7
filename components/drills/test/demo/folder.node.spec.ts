import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import {
  chmodSync,
  chownSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { createInterface } from 'node:readline'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { SWEPT_MAX } from '@mycelium/component'
import { beforeEach, describe, expect, it, onTestFinished } from 'vitest'
import { createDemoFolder, sweepDemoFolders } from '../../src/demo/folder.ts'

const PROGRAM = fileURLToPath(new URL('../programs/demo-folder.ts', import.meta.url))
const isRoot = process.getuid?.() === 0

let parent: string
beforeEach(() => {
  parent = mkdtempSync(join(tmpdir(), 'mycelium-test-'))
  onTestFinished(() => {
    rmSync(parent, { recursive: true })
  })
})

/** Creates a demo directory in a separate process. */
async function demoElsewhere(): Promise<{ name: string; kill(): Promise<void> }> {
  const child = spawn(process.execPath, ['--conditions=@mycelium/source', PROGRAM, parent], {
    stdio: ['pipe', 'pipe', 'inherit'],
  })
  onTestFinished(() => void child.kill('SIGKILL'))
  const [path] = (await once(createInterface({ input: child.stdout }), 'line')) as [string]
  return {
    name: basename(path),
    kill: async () => {
      const exited = once(child, 'exit')
      child.kill('SIGKILL')
      await exited
    },
  }
}

/** Returns the owner file of a process that has exited. */
async function deadOwner(): Promise<string> {
  const { name, kill } = await demoElsewhere()
  const mark = readFileSync(join(parent, name, 'owner'), 'utf8')
  await kill()
  rmSync(join(parent, name), { recursive: true })
  return mark
}

function abandoned(name: string, mark: string | undefined): void {
  mkdirSync(join(parent, name), { mode: 0o700 })
  if (mark !== undefined) writeFileSync(join(parent, name, 'owner'), mark)
}

describe('the directory of a demo', () => {
  it('is private, and is removed when the demo ends', async () => {
    {
      await using folder = await createDemoFolder(parent)
      expect(statSync(folder.path).mode & 0o777).toBe(0o700)
      expect(readdirSync(folder.path)).toEqual(['owner'])
      mkdirSync(join(folder.path, 'leases'))
    }
    expect(readdirSync(parent)).toEqual([])
  })

  it.each([
    [
      '/nowhere',
      'the temporary directory /nowhere does not exist',
      'mkdir -p /nowhere, or set TMPDIR',
    ],
    ['/dev/null', 'the temporary directory /dev/null does not exist', /./],
    // Not even root may write there.
    ['/sys', /^the temporary directory \/sys cannot be written \(E\w+\)/, /writable directory$/],
    [`/tmp/${'long/'.repeat(20)}`, /has a path that is \d+ bytes too long/, /shorter path$/],
  ])('in %s: says what is wrong, and what to do', async (folder, problem, fix) => {
    await expect(createDemoFolder(folder)).rejects.toMatchObject({
      code: 'ERR_NODE_NOT_READY',
      message: expect.stringMatching(problem) as string,
      fix: expect.stringMatching(fix) as string,
    })
  })

  const mounting = spawnSync('unshare', ['--mount', 'mount', '-t', 'tmpfs', 'none', '/mnt'])
  const reason = mounting.status === 0 ? '' : ' (not tried: needs the right to mount)'
  it.skipIf(mounting.status !== 0)(`reports a full disk, and leaves no files${reason}`, () => {
    const program = `import('${new URL('../../src/demo/folder.ts', import.meta.url).href}').then(
      ({ createDemoFolder }) => createDemoFolder('${parent}')).catch((error) => {
      console.log(error.message, require('node:fs').readdirSync('${parent}').length) })`
    const mount = `mount -t tmpfs -o size=256k none ${parent} && exec "$@"`
    const node = [process.execPath, '--conditions=@mycelium/source', '--eval', program]
    const { stdout } = spawnSync('unshare', ['--mount', 'sh', '-c', mount, 'sh', ...node], {
      encoding: 'utf8',
    })
    expect(stdout).toBe(
      `the temporary directory ${parent} has no room for 1 MiB. ` +
        'To do: free some, or set TMPDIR to a directory with room 0\n',
    )
  })
})

describe('directories left by killed demos', () => {
  it('are removed by the next demo, but never while their owner is running', async () => {
    const { name, kill } = await demoElsewhere()
    await using own = await createDemoFolder(parent)
    await sweepDemoFolders(parent)
    expect(readdirSync(parent).toSorted()).toEqual([name, basename(own.path)].toSorted())
    await kill()
    await sweepDemoFolders(parent)
    expect(readdirSync(parent)).toEqual([basename(own.path)])
  })

  it('are also removed if their owner is a zombie process', async () => {
    // The program that the shell becomes does not wait for children that it did not start.
    const script = '"$@" & exec sleep 600'
    const command = [process.execPath, '--conditions=@mycelium/source', PROGRAM, parent]
    const sleeper = spawn('sh', ['-c', script, 'sh', ...command], {
      stdio: ['ignore', 'pipe', 'inherit'],
    })
    onTestFinished(() => void sleeper.kill('SIGKILL'))
    const [path] = (await once(createInterface({ input: sleeper.stdout }), 'line')) as [string]
    const [pid = ''] = readFileSync(join(path, 'owner'), 'utf8').split(' ')
    process.kill(Number(pid), 'SIGKILL')
    while (!/\) Z /.test(readFileSync(`/proc/${pid}/stat`, 'utf8'))) await nextTurn()
    await sweepDemoFolders(parent)
    expect(readdirSync(parent)).toEqual([])
  })

  it('are kept unless they are certain to be unused', async () => {
    const mark = await deadOwner()
    const [pid, start, boot, space] = mark.split(' ')
    abandoned('mycelium-demo-unmarked', undefined)
    abandoned('mycelium-demo-empty', '')
    abandoned('mycelium-demo-nonsense', 'what is this?')
    abandoned('mycelium-demo-boot', [pid, start, 'another-boot', space].join(' '))
    abandoned('mycelium-demo-space', [pid, start, boot, 'pid:[1]'].join(' '))
    abandoned('mycelium-demo-open', mark)
    chmodSync(join(parent, 'mycelium-demo-open'), 0o755)
    abandoned('something-else', mark)
    symlinkSync('something-else', join(parent, 'mycelium-demo-link'))
    abandoned('mycelium-demo-linked-owner', undefined)
    symlinkSync('../something-else/owner', join(parent, 'mycelium-demo-linked-owner', 'owner'))
    if (isRoot) {
      abandoned('mycelium-demo-others', mark)
      chownSync(join(parent, 'mycelium-demo-others'), 65_534, 65_534)
    }
    const before = readdirSync(parent).toSorted()
    await sweepDemoFolders(parent)
    expect(readdirSync(parent).toSorted()).toEqual(before)
    // As a control, the unchanged owner file does count as that of a dead process.
    abandoned('mycelium-demo-dead', mark)
    await sweepDemoFolders(parent)
    expect(readdirSync(parent).toSorted()).toEqual(before)
  })

  it('are kept if other users could rename them', async () => {
    abandoned('mycelium-demo-dead', await deadOwner())
    chmodSync(parent, 0o777)
    await sweepDemoFolders(parent)
    expect(readdirSync(parent)).toEqual(['mycelium-demo-dead'])
    chmodSync(parent, 0o1777)
    await sweepDemoFolders(parent)
    expect(readdirSync(parent)).toEqual([])
  })

  it('are removed recursively, without following links, a limited number at a time', async () => {
    const mark = await deadOwner()
    const kept = mkdtempSync(join(tmpdir(), 'mycelium-test-'))
    onTestFinished(() => {
      rmSync(kept, { recursive: true })
    })
    writeFileSync(join(kept, 'file'), '')
    for (let number = 0; number <= SWEPT_MAX; number++) {
      const name = `mycelium-demo-${number}`
      abandoned(name, mark)
      symlinkSync(kept, join(parent, name, 'link'))
    }
    await sweepDemoFolders(parent)
    expect(readdirSync(parent)).toHaveLength(1)
    expect(readdirSync(kept)).toEqual(['file'])
    await sweepDemoFolders(parent)
    expect(readdirSync(parent)).toEqual([])
  })

  it('are skipped without an error if the parent directory does not exist', async () => {
    await sweepDemoFolders('/nowhere')
  })
})
