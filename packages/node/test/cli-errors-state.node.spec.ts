/** Tests the errors of commands that depend on a node's state and files. */
import { chmodSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import {
  EXIT_CONFLICT,
  EXIT_FAILED,
  EXIT_NOT_READY,
  EXIT_OK,
  EXIT_USAGE,
} from '@mycelium/component'
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import { damaged, Nodes, OFFLINE, STRANGER, table, usage } from './cli-errors-kit.ts'
import { must, mycelium } from './commands-kit.ts'

const nodes = new Nodes()
const at = (name: string): string[] => nodes.at(name)

beforeAll(async () => {
  await nodes.begin()
})

afterAll(async () => {
  await nodes[Symbol.asyncDispose]()
})

describe('a node that is not running, or lacks permission', () => {
  const noDaemon = /^no node runs here: nothing answers on .*mycelium\.sock\. To do: mycelium up$/
  const noMember = 'this node is a member of no network: create one, or join one with a token'
  nodes.run([
    ...table(EXIT_NOT_READY, 'ERR_NODE_NOT_RUNNING', [
      ['status', () => ['status', ...at('down')], noDaemon],
      ['nodes', () => ['nodes', ...at('down')], noDaemon],
      ['revoke', () => ['revoke', STRANGER, ...at('down')], noDaemon],
      ['log', () => ['log', ...at('down')], noDaemon],
    ]),
    ...table(EXIT_NOT_READY, 'ERR_IDENTITY_NOT_MEMBER', [
      ['token create', () => ['token', 'create', ...at('new'), ...OFFLINE], noMember],
      ['leave', () => ['leave', ...at('new')], noMember],
      ['backup', () => ['identity', 'backup', ...at('new'), ...nodes.passphrase(), '/x'], noMember],
    ]),
    ...usage(
      [
        'a token without an address',
        () => ['token', 'create', ...at('down')],
        /^the token would have no address: start this node \(mycelium up\), or give --address$/,
      ],
      ['revoke of no id', () => ['revoke', '12D3', ...at('up')], 'revoke: node: is not a node id'],
      [
        'revoke of an unknown name',
        () => ['revoke', 'frog', ...at('up')],
        'no node is named frog: mycelium nodes lists the names',
      ],
      [
        'token revoke of no id',
        () => ['token', 'revoke', 'frog', ...at('up')],
        'token.revoke: tokenId: must be 32 hexadecimal digits',
      ],
      [
        'token revoke of an unknown id',
        () => ['token', 'revoke', 'ab'.repeat(16), ...at('down')],
        `there is no token ${'ab'.repeat(16)} here`,
      ],
    ),
    ...table(EXIT_FAILED, 'ERR_IDENTITY_NOT_AUTHORITY', [
      [
        'token create of no authority',
        () => ['token', 'create', ...at('hypha')],
        /^this node is not an authority of its network\. To do: .* node type NODE full$/,
      ],
      [
        'revoke of no authority',
        () => ['revoke', STRANGER, ...at('hypha')],
        /^this node is not an authority of its network\. To do: .* node type NODE full$/,
      ],
    ]),
  ])

  it('revoke of an unknown node prints a hint', async () => {
    const { exitCode, stdout } = await mycelium('revoke', STRANGER, ...at('up'))
    expect(stdout).toMatch(/did not know that member: check the id$/m)
    expect(exitCode).toBe(EXIT_OK)
  })

  it('revoke of a member confirms the removal', async () => {
    const node = await nodes.idOf('hypha')
    // A node knows only the members that it has met, and this one has just started.
    const row = new RegExp(`^([a-z]\\S*) +${node} `, 'm')
    const nameInList = async () => row.exec(await must('nodes', ...at('up')))?.[1]
    const name = await vi.waitUntil(nameInList, { timeout: 60_000 })
    expect(await must('revoke', node, ...at('up'))).toBe(`${name} is no longer a member\n`)
  })
})

describe('backup and restore', () => {
  const backup = (...args: string[]): string[] => ['identity', 'backup', ...at('down'), ...args]
  const restore = (name: string, ...args: string[]): string[] => {
    return ['identity', 'restore', ...at(name), ...args]
  }
  const file = (): string => nodes.path('backup')

  beforeAll(async () => {
    await must(...backup(file(), ...nodes.passphrase()))
  })

  nodes.run([
    ...usage(
      [
        'without a passphrase',
        () => backup(nodes.path('b')),
        /^the passphrase is missing: give --p/,
      ],
      [
        'a passphrase that is too short',
        () => backup(nodes.path('b'), ...nodes.passphrase('short')),
        'passphrase: must have 8 characters or more',
      ],
      [
        'no folder to write into',
        () => backup('/dev/null/backup', ...nodes.passphrase()),
        'there is no directory /dev/null to write backup into',
      ],
      [
        'no backup to restore',
        () => restore('new', nodes.path('nowhere'), ...nodes.passphrase()),
        /^the backup cannot be read: ENOENT.*nowhere'$/,
      ],
    ),
    ...table(EXIT_CONFLICT, 'ERR_NODE_EXISTS', [
      [
        'over another file',
        () => backup(file(), ...nodes.passphrase()),
        /backup exists already: choose another name, or remove it$/,
      ],
      [
        'a support bundle over another file',
        () => ['support-bundle', file(), ...at('down')],
        /backup exists already: choose another name, or remove it$/,
      ],
    ]),
    ...table(EXIT_CONFLICT, 'ERR_IDENTITY_BACKUP_NOT_EMPTY', [
      [
        'over a member',
        () => restore('other', file(), ...nodes.passphrase()),
        'this node is a member of a network already: leave it first',
      ],
    ]),
    ...table(EXIT_CONFLICT, 'ERR_NODE_ALREADY_RUNNING', [
      [
        'while the node runs',
        () => restore('up', file(), ...nodes.passphrase()),
        /^a node is already running on /,
      ],
    ]),
    ...table(EXIT_USAGE, 'ERR_IDENTITY_PASSPHRASE_WRONG', [
      [
        'another passphrase',
        () => restore('new', file(), ...nodes.passphrase('another one')),
        'wrong passphrase, or somebody changed the file',
      ],
    ]),
    ...table(EXIT_USAGE, 'ERR_IDENTITY_BACKUP_FOREIGN', [
      [
        'something else',
        () => restore('new', nodes.put('frog', 'frog'), ...nodes.passphrase()),
        'this is not a readable identity backup: it does not start with the backup header',
      ],
      [
        'a part of a backup',
        () => {
          const part = readFileSync(file()).subarray(0, 50)
          return restore('new', nodes.put('part', part), ...nodes.passphrase())
        },
        /^this is not a readable identity backup: /,
      ],
    ]),
  ])
})

describe('the data directory', () => {
  const show = (name = 'damaged'): string[] => ['identity', 'show', ...at(name)]
  nodes.run([
    ...table(EXIT_NOT_READY, 'ERR_IDENTITY_UNSAFE_PATH', [
      [
        'is a file',
        () => ['init', '--name', 'x', '--data-dir', nodes.put('file', '')],
        /file\/identity is not safe to use: it is not a directory$/,
      ],
    ]),
    ...table(EXIT_CONFLICT, 'ERR_IDENTITY_LOCKED', [
      [
        'is used by somebody whose socket is gone',
        () => {
          rmSync(nodes.path('up/mycelium.sock'))
          return show('up')
        },
        /up\/identity is in use by another process$/,
      ],
    ]),
  ])

  it('cannot be written', async () => {
    // Not even root can create directories there.
    const { exitCode, stderr } = await mycelium('init', '--name', 'x', '--data-dir', '/sys/x')
    expect(stderr).toMatch(/^mycelium: E(?:ACCES|PERM|ROFS): .*, mkdir '\/sys\/x.*\n$/)
    expect(exitCode).toBe(EXIT_NOT_READY)
  })

  it('is refused if other users can read any identity file', async () => {
    const folder = nodes.path('damaged/identity')
    for (const name of ['node-key', 'certificate', 'genesis', 'isolation-keys', 'facts.log']) {
      chmodSync(`${folder}/${name}`, 0o640)
      const end = `${name} is not safe to use: mode 0640 lets others in`
      await nodes.check({
        args: show,
        exitCode: EXIT_NOT_READY,
        code: 'ERR_IDENTITY_UNSAFE_PATH',
        message: new RegExp(`${end} \\(chmod go= .*${name}\\)$`),
      })
      chmodSync(`${folder}/${name}`, 0o600)
    }
  })

  it('has a damaged file', async () => {
    const folder = nodes.path('damaged/identity')
    for (const name of ['node-key', 'certificate', 'genesis', 'isolation-keys', 'facts.log']) {
      writeFileSync(`${folder}/${name}`, damaged(`${folder}/${name}`))
      await nodes.check({
        args: show,
        exitCode: EXIT_FAILED,
        code: 'ERR_IDENTITY_DAMAGED',
        message: new RegExp(`${name} is damaged at byte \\d+: `),
      })
      writeFileSync(`${folder}/${name}`, damaged(`${folder}/${name}`))
    }
    await must(...show())
  })

  it('has a modified audit log, which audit verify detects', async () => {
    const verify = ['audit', 'verify', ...at('damaged')]
    expect(await must(...verify)).toMatch(/^the audit log is intact/)
    const folder = nodes.path('damaged/audit')
    const [name = ''] = readdirSync(folder).filter((one) => one.endsWith('.log'))
    writeFileSync(`${folder}/${name}`, damaged(`${folder}/${name}`))
    const { exitCode, stdout, stderr } = await mycelium(...verify)
    expect(exitCode).toBe(EXIT_FAILED)
    expect(`${stdout}${stderr}`).toMatch(/^(mycelium: )?.*audit-\d+\.log.*\n$/)
  })
})

describe('a node whose keys are encrypted', () => {
  const show = (): string[] => ['identity', 'show', ...at('sealed')]

  beforeAll(async () => {
    process.env['MYCELIUM_KEY_PASSPHRASE_FILE'] = nodes.put('key', 'long enough')
    await must('init', '--name', 'sealed', ...at('sealed'))
    await must(...show())
  })

  afterAll(() => {
    delete process.env['MYCELIUM_KEY_PASSPHRASE_FILE']
  })

  nodes.run([
    ...table(EXIT_USAGE, 'ERR_IDENTITY_PASSPHRASE_WRONG', [
      [
        'another passphrase',
        () => {
          nodes.put('key', 'another one')
          return show()
        },
        'wrong passphrase, or somebody changed the file',
      ],
    ]),
    ...usage([
      'no file with the passphrase',
      () => {
        rmSync(nodes.path('key'))
        return show()
      },
      /^the passphrase .*ENOENT.*key'$/,
    ]),
    ...table(EXIT_USAGE, 'ERR_IDENTITY_PASSPHRASE_MISSING', [
      [
        'no passphrase',
        () => {
          process.env['MYCELIUM_KEY_PASSPHRASE_FILE'] = ''
          return show()
        },
        'the key file is encrypted: its passphrase is needed',
      ],
    ]),
  ])
})

describe('the configuration', () => {
  const file = /^\/.*\/etc\/config\.yaml: /.source
  it.each([
    ['an unknown key', 'frog: 1', 'frog: no such key; there are listen, announce, .*'],
    ['no list', 'listen: 5', 'listen: must be a list of texts'],
    ['bad YAML', 'a: [', '.* at line 1, column 5'],
    ['no mapping', '- a', 'must be a mapping of keys to values'],
    ['an unknown level', 'logLevel: loud', 'logLevel: must be one of trace, debug, .*'],
    ['no port', 'metricsPort: 70000', 'metricsPort: must be a whole number from 0 to 65535'],
    ['no address', 'listen: [frog]', 'listen: frog is not a multiaddr .*'],
    [
      'no address for links',
      'linksFrom: [frog]',
      'linksFrom: must be IP addresses such as 192.0.2.1, got frog',
    ],
    [
      'no WebSocket',
      'webSocketAnnounce: [https://host]',
      'webSocketAnnounce: must be as wss://host or ws://host:port',
    ],
    [
      'a proxy that leads nowhere',
      'webSocketAnnounce: [wss://host]',
      'webSocketAnnounce: requires webSocketPort',
    ],
    ['no yes or no', 'mdns: maybe', 'mdns: must be true or false'],
    ['an alias', 'x: &a 1\ny: *a', 'Alias resolution is disabled'],
  ])('%s', async (_name, text, message) => {
    nodes.put('etc/config.yaml', text)
    try {
      const expected = { exitCode: EXIT_USAGE, code: 'ERR_NODE_USAGE' }
      const about = { ...expected, message: new RegExp(`${file}${message}$`) }
      await nodes.check({ args: () => ['config', 'validate'], ...about })
      await nodes.check({ args: () => ['up', ...at('down')], ...about })
    } finally {
      rmSync(nodes.path('etc'), { recursive: true })
    }
  })

  it('an invalid environment variable is named in the error', async () => {
    process.env['MYCELIUM_LOG_LEVEL'] = 'loud'
    try {
      await nodes.check({
        args: () => ['config', 'validate'],
        exitCode: EXIT_USAGE,
        code: 'ERR_NODE_USAGE',
        message: /^MYCELIUM_LOG_LEVEL: logLevel: must be one of trace, /,
      })
    } finally {
      delete process.env['MYCELIUM_LOG_LEVEL']
    }
  })
})
