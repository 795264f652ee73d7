/** Tests the errors of commands that administer the shared state, such as backup and restore. */
import { spawn, spawnSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { mkdirSync, readdirSync, readFileSync, truncateSync } from 'node:fs'
import { text } from 'node:stream/consumers'
import {
  EXIT_CONFLICT,
  EXIT_FAILED,
  EXIT_NOT_READY,
  EXIT_OK,
  EXIT_USAGE,
} from '@mycelium/component'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { BUNDLE } from './bundle.ts'
import { damaged, Nodes, STRANGER, table, usage } from './cli-errors-kit.ts'
import { must, mycelium, withoutWaiting } from './commands-kit.ts'

const nodes = new Nodes()
const kv = (...args: string[]): string[] => ['kv', ...args, ...nodes.at('up')]
const file = (content: string | Uint8Array): string => nodes.put('file', content)

beforeAll(async () => {
  await nodes.begin()
  await must(...kv('put', 'kept', 'safe'))
  await must(...kv('backup', nodes.path('backup')))
})

afterAll(async () => {
  try {
    // None of the tests has changed any other key.
    expect(await must(...kv('get', '', '--prefix'))).toBe('kept = safe\n')
  } finally {
    await nodes[Symbol.asyncDispose]()
  }
})

describe('kv backup', () => {
  nodes.run([
    ...usage(
      ['no file', () => kv('backup'), "missing required argument 'file'"],
      ['two files', () => kv('backup', 'a', 'b'), /^too many arguments for 'backup'/],
      ['no name', () => kv('backup', ''), 'the name of the file is empty'],
      ['standard output', () => kv('backup', '-'), 'a backup goes into a file: give its name'],
      [
        'into a file',
        () => kv('backup', `${nodes.path('backup')}/x`),
        /^there is no directory .*backup to write x into$/,
      ],
      [
        'into a folder that is not there',
        () => kv('backup', nodes.path('nowhere/x')),
        /^there is no directory .*nowhere to write x into$/,
      ],
      ['too long a name', () => kv('backup', nodes.path('x'.repeat(256))), /^ENAMETOOLONG: /],
    ),
    ...table(EXIT_CONFLICT, 'ERR_NODE_EXISTS', [
      ['over another file', () => kv('backup', nodes.path('backup')), /backup exists already: /],
      ['over a folder', () => kv('backup', nodes.folder), / exists already: choose another name/],
      ['over a device', () => kv('backup', '/dev/full'), /^\/dev\/full exists already: /],
    ]),
    ...table(EXIT_NOT_READY, 'ERR_SPORES_NOT_KEEPER', [
      [
        'of a node that keeps no state',
        () => ['kv', 'backup', nodes.path('none'), ...nodes.at('hypha')],
        /^this node is not a replica of the shared state\. To do: .* node type NODE full /,
      ],
    ]),
    ...table(EXIT_NOT_READY, 'ERR_NODE_NOT_RUNNING', [
      [
        'without a daemon',
        () => ['kv', 'backup', nodes.path('none'), ...nodes.at('down')],
        /^no node runs here: .*\. To do: mycelium up$/,
      ],
    ]),
  ])

  it('to an unwritable path: exit code 3 and the reason', async () => {
    const { exitCode, stderr } = await mycelium(...kv('backup', '/sys/backup'))
    expect(stderr).toMatch(/^mycelium: \/sys\/backup cannot be written: E(ACCES|PERM|ROFS): .*\n$/)
    expect(exitCode).toBe(EXIT_NOT_READY)
  })

  it('leaves no files behind when it fails', () => {
    const left = readdirSync(nodes.folder)
    expect(left).not.toContain('none')
    expect(left).not.toContain('nowhere')
  })

  const mounting = spawnSync('unshare', ['--mount', 'mount', '-t', 'tmpfs', 'none', '/mnt'])
  const reason = mounting.status === 0 ? '' : ' (not tried: needs the right to mount)'
  it.skipIf(mounting.status !== 0)(`reports a full disk and leaves no file${reason}`, async () => {
    const disk = nodes.path('disk')
    mkdirSync(disk)
    await must(...kv('put', 'big', '--file', file(Buffer.alloc(100_000, 'v'))))
    // Use a child process, so that no other process sees the mount.
    const script = `mount -t tmpfs -o size=64k none ${disk} && { "$@"; echo $?; ls -A ${disk}; }`
    const node = [process.execPath, BUNDLE]
    const line = ['sh', '-c', script, 'sh', ...node, ...kv('backup', `${disk}/backup`)]
    const child = spawn('unshare', ['--mount', ...line], { stdio: ['ignore', 'pipe', 'pipe'] })
    const [stdout, stderr] = await Promise.all([
      text(child.stdout),
      text(child.stderr),
      once(child, 'exit'),
    ])
    expect(withoutWaiting(stderr)).toMatch(/^mycelium: .*\/backup cannot be written: ENOSPC: .*\n$/)
    expect(stdout).toBe(`${EXIT_FAILED}\n`)
    await must(...kv('del', 'big'))
  })
})

/** Builds a backup with arbitrary content and a valid checksum. */
function sealed(...parts: readonly (string | Uint8Array)[]): Uint8Array {
  const content = Buffer.concat(parts.map((part) => Buffer.from(part)))
  return Buffer.concat([content, createHash('sha256').update(content).digest()])
}

describe('kv restore', () => {
  const restore = (...args: string[]): string[] => ['kv', 'restore', ...args, ...nodes.at('own')]
  const from = (content: Uint8Array): string[] => restore(file(content), '--yes')
  /** Returns a backup of the target network: its bytes, its header line and the state. */
  const own = (): { bytes: Buffer; head: object; state: Buffer } => {
    const bytes = readFileSync(nodes.path('own-backup'))
    const end = bytes.indexOf('\n')
    const head = JSON.parse(bytes.toString('utf8', 0, end)) as object
    return { bytes, head, state: bytes.subarray(end + 1, -32) }
  }
  const withHead = (changes: object): Uint8Array => {
    const { head, state } = own()
    return sealed(`${JSON.stringify({ ...head, ...changes })}\n`, state)
  }
  const groups = (name: string): string[] => readdirSync(nodes.path(`${name}/raft`))

  beforeAll(async () => {
    await must('init', '--name', 'own', ...nodes.at('own'))
    const daemon = await nodes.start('own')
    await must('kv', 'put', 'kept', 'own', ...nodes.at('own'))
    await must('kv', 'backup', nodes.path('own-backup'), ...nodes.at('own'))
    await daemon[Symbol.asyncDispose]()
  })

  nodes.run([
    ...usage(
      ['nothing', () => restore('--yes'), 'give either the file of a backup or --from-disk'],
      [
        'a file and --from-disk',
        () => restore(nodes.path('own-backup'), '--from-disk', '--yes'),
        'give either the file of a backup or --from-disk',
      ],
      ['two files', () => restore('a', 'b', '--yes'), /^too many arguments for 'restore'/],
      ['without --yes', () => restore(nodes.path('own-backup')), /newer writes.*give --yes$/],
      ['from disk, without --yes', () => restore('--from-disk'), /newer writes.*give --yes$/],
      [
        'a file that is not there',
        () => restore('/nowhere', '--yes'),
        /^the backup cannot be read from \/nowhere: ENOENT: /,
      ],
      ['a folder', () => restore('/', '--yes'), /^the backup cannot be read from \/: EISDIR: /],
      [
        'a file without an end',
        () => {
          truncateSync(file(''), 2 ** 28 + 1)
          return restore(nodes.path('file'), '--yes')
        },
        /^the backup may have at most 268435456 bytes, but .*file has more$/,
      ],
      [
        'a backup of another network',
        () => restore(nodes.path('backup'), '--yes'),
        /^the backup is of another network: Qm\w+, .* To do: .*identity restore.*mycelium init/,
      ],
    ),
    ...table(EXIT_USAGE, 'ERR_SPORES_BACKUP_DAMAGED', [
      ['an empty file', () => from(Buffer.alloc(0)), /^the backup cannot be used: .* not a backup/],
      ['something else', () => from(Buffer.from('frog')), /^the backup cannot be used: it is cut/],
      ['a first line alone', () => from(own().bytes.subarray(0, 150)), /not a backup|checksum/],
      ['the last byte missing', () => from(own().bytes.subarray(0, -1)), /checksum is wrong/],
      [
        'a byte too many',
        () => from(Buffer.concat([own().bytes, Buffer.of(0)])),
        /: its checksum is wrong: it is cut off or changed$/,
      ],
      ['a changed bit', () => from(damaged(nodes.path('own-backup'))), /checksum is wrong/],
      ['another format', () => from(withHead({ format: 'x' })), /: not of the format mycelium/],
      ['a field missing', () => from(withHead({ revision: 1 })), /: its first line lacks a field$/],
      ['a first line that is null', () => from(sealed('null\n', own().state)), /not of the format/],
      ['a first line that is no JSON', () => from(sealed('x\n', own().state)), /is not JSON$/],
      [
        'half of the state',
        () => {
          const { head, state } = own()
          const half = state.subarray(0, state.length >> 1)
          return from(sealed(`${JSON.stringify(head)}\n`, half))
        },
        'the backup cannot be used: its state cannot be read: the data is truncated',
      ],
      [
        'no state',
        () => from(sealed(`${JSON.stringify(own().head)}\n`)),
        /^the backup cannot be used: its state cannot be read: /,
      ],
      [
        'a state of another version',
        () => from(sealed(`${JSON.stringify(own().head)}\n`, Buffer.alloc(100, 7))),
        'the backup cannot be used: its state cannot be read: a snapshot of version 7',
      ],
    ]),
    ...table(EXIT_CONFLICT, 'ERR_NODE_ALREADY_RUNNING', [
      [
        'while the node runs',
        () => ['kv', 'restore', nodes.path('backup'), '--yes', ...nodes.at('up')],
        /^a node is already running on .*mycelium\.sock$/,
      ],
      [
        'from disk, while the node runs',
        () => ['kv', 'restore', '--from-disk', '--yes', ...nodes.at('up')],
        /^a node is already running on .*mycelium\.sock$/,
      ],
    ]),
    ...table(EXIT_NOT_READY, 'ERR_IDENTITY_NOT_MEMBER', [
      [
        'on a node of no network',
        () => ['kv', 'restore', nodes.path('backup'), '--yes', ...nodes.at('new')],
        'this node is a member of no network: create one, or join one with a token',
      ],
      [
        'from disk, on a node of no network',
        () => ['kv', 'restore', '--from-disk', '--yes', ...nodes.at('new')],
        'this node is a member of no network: create one, or join one with a token',
      ],
    ]),
    ...table(EXIT_NOT_READY, 'ERR_SPORES_NOT_KEEPER', [
      [
        'on a node whose type keeps no state',
        async () => {
          const token = await nodes.token('up', '--type', 'hypha')
          await must('join', ...nodes.at('hypha-down'), ...nodes.tokenFrom(token))
          return ['kv', 'restore', nodes.path('backup'), '--yes', ...nodes.at('hypha-down')]
        },
        /^this node is not a replica of the shared state\. To do: .* node type NODE full /,
      ],
      [
        'from disk, on a node that never kept it',
        async () => {
          await must('join', ...nodes.at('joined'), ...nodes.tokenFrom(await nodes.token('up')))
          return ['kv', 'restore', '--from-disk', '--yes', ...nodes.at('joined')]
        },
        /^this node is not a replica of the shared state\. To do: .* node type NODE full /,
      ],
    ]),
  ])

  it('restores the keys of a backup into a new network, and lists what it omits', async () => {
    await must('etcd', 'admit', 'app', nodes.path('app'), ...nodes.at('up'))
    expect(await must(...kv('backup', nodes.path('later')))).toContain('identity backup')
    await must('init', '--name', 'anew', ...nodes.at('anew'))
    const said = await must('kv', 'restore', nodes.path('later'), '--yes', ...nodes.at('anew'))
    expect(said).toMatch(/keys of kv: 1\n.*Left out.*key spaces: etcd-clients\n/s)
    await using _ = await nodes.start('anew')
    expect(await must('kv', 'get', 'kept', ...nodes.at('anew'))).toBe('safe\n')
    expect(await must('nodes', ...nodes.at('anew'))).not.toContain(await nodes.idOf('up'))
  })

  it('changes nothing when it fails, and accepts an intact backup', async () => {
    expect(groups('own')).toEqual([expect.stringMatching(/^0\./)])
    expect(groups('up')).toEqual([expect.stringMatching(/^0\./)])
    expect(readdirSync(nodes.path('hypha-down'))).not.toContain('raft')
    const { exitCode } = await mycelium(...restore(nodes.path('own-backup'), '--yes'))
    expect(exitCode).toBe(EXIT_OK)
    await nodes.start('own')
    expect(await must('kv', 'get', 'kept', ...nodes.at('own'))).toBe('own\n')
  })
})

describe('members and leases', () => {
  const changes = ['add', 'promote', 'demote', 'remove']
  const members = (...args: string[]): string[] => ['members', ...args, ...nodes.at('up')]
  const self = (): Promise<string> => nodes.idOf('up')
  const noDaemon = /^no node runs here: nothing answers on .*mycelium\.sock\. To do: mycelium up$/
  nodes.run([
    ...usage(
      [
        'an unknown command of members',
        () => members('frog'),
        /^unknown command 'frog'; members has /,
      ],
      ['members list of one', () => members('list', 'x'), /^too many arguments for 'list'/],
      ['lease alone', () => ['lease'], 'a command is missing; mycelium --help lists them'],
      ['lease list of one', () => ['lease', 'list', 'x'], /^too many arguments for 'list'/],
    ),
    ...changes.flatMap((change) =>
      usage(
        [`${change} of nobody`, () => members(change), "missing required argument 'node'"],
        [`${change} of two`, () => members(change, STRANGER, 'x'), /^too many arguments for '/],
        [
          `${change} of no id`,
          () => members(change, '12D3'),
          'members.change: node: is not a node id',
        ],
      ),
    ),
    ...table(EXIT_CONFLICT, 'ERR_SPORES_REFUSED', [
      ...['promote', 'demote', 'remove'].map(
        (change) =>
          [
            `${change} of a stranger`,
            () => members(change, STRANGER),
            `refused: ${STRANGER} is not a voter or learner`,
          ] as const,
      ),
      ...['demote', 'remove'].map(
        (change) =>
          [
            `${change} of the last voter`,
            async () => members(change, await self()),
            /^refused: 12D3KooW\w+ is the only replica$/,
          ] as const,
      ),
      [
        'promote of a node that keeps no state',
        async () => members('promote', await nodes.idOf('hypha')),
        /^refused: 12D3KooW\w+ is not a voter or learner$/,
      ],
      [
        'remove by who is no authority',
        async () => ['members', 'remove', await self(), ...nodes.at('hypha')],
        /^refused: only authorities change members\. To do: .* node type NODE full$/,
      ],
    ]),
    ...table(EXIT_NOT_READY, 'ERR_NODE_NOT_RUNNING', [
      ...['get a', 'put a b', 'del a', 'watch'].map(
        (line) =>
          [
            `kv ${line} without a daemon`,
            () => ['kv', ...line.split(' '), ...nodes.at('down')],
            noDaemon,
          ] as const,
      ),
      [
        'kv txn without a daemon',
        () => ['kv', 'txn', '--file', file('{"success":[]}'), ...nodes.at('down')],
        noDaemon,
      ],
      ['members without a daemon', () => ['members', ...nodes.at('down')], noDaemon],
      [
        'members add without a daemon',
        () => ['members', 'add', STRANGER, ...nodes.at('down')],
        noDaemon,
      ],
      ['lease list without a daemon', () => ['lease', 'list', ...nodes.at('down')], noDaemon],
    ]),
  ])

  it('adding an unknown node and promoting the last voter are both recorded', async () => {
    expect(await must(...members('add', STRANGER))).toBe(
      `recorded, but no member ${STRANGER} is known here: check the id\n`,
    )
    expect(await must(...members('promote', await self()))).toBe(
      'recorded; mycelium members shows when it is applied\n',
    )
  })

  it('a client node reads and writes the state that the voters store', async () => {
    const hypha = nodes.at('hypha')
    await must('kv', 'put', 'from-hypha', 'x', ...hypha)
    expect(await must(...kv('get', 'from-hypha'))).toBe('x\n')
    await must('kv', 'del', 'from-hypha', ...hypha)
    const list = JSON.parse(await must('members', '-o', 'json', ...hypha)) as { members: object[] }
    expect(list.members).toEqual([expect.objectContaining({ node: await self(), role: 'leader' })])
  })
})
