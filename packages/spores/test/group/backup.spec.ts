import { createHash } from 'node:crypto'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { BACKUP_BYTES_MAX, packBackup, unpackBackup } from '../../src/group/backup.ts'
import { SNAPSHOT_BYTES_MAX } from '../../src/constants.ts'
import { type BackupHead, BackupDamagedError } from '../../src/index.ts'

const HASH_BYTES = 32
const HEAD_BYTES_MAX = 1_024

const HEAD: BackupHead = {
  network: 'net1qxyz',
  group: '1764547200.0123456789abcdef',
  revision: '18446744073709551615',
  at: 1_764_547_200_123,
}
const STATE = Uint8Array.from({ length: 100 }, (_, index) => index)
const BACKUP = pack(HEAD, [STATE])

function pack(head: BackupHead, parts: Iterable<Uint8Array>): Uint8Array {
  return Uint8Array.from(Buffer.concat([...packBackup(head, parts)]))
}

/** Appends a valid checksum to any content, as anyone could. */
function sealed(content: Uint8Array): Uint8Array {
  return Buffer.concat([content, createHash('sha256').update(content).digest()])
}

function sealedHead(head: unknown): Uint8Array {
  return sealed(Buffer.from(`${JSON.stringify(head)}\n`))
}

function changed(at: number, change: (byte: number) => number): Uint8Array {
  const bytes = Uint8Array.from(BACKUP)
  bytes[at] = change(bytes[at] as number)
  return bytes
}

function expectDamaged(bytes: Uint8Array, why = /^the backup cannot be used: /): void {
  let error: unknown
  try {
    unpackBackup(bytes)
  } catch (thrown) {
    error = thrown
  }
  expect(error).toBeInstanceOf(BackupDamagedError)
  expect(error).toMatchObject({ code: 'ERR_SPORES_BACKUP_DAMAGED' })
  expect((error as Error).message).toMatch(why)
}

const anyHead: fc.Arbitrary<BackupHead> = fc.record({
  network: fc.string({ unit: 'binary', maxLength: 64 }),
  group: fc.string({ unit: 'grapheme', maxLength: 8 }),
  revision: fc.bigInt(0n, 2n ** 64n - 1n).map(String),
  at: fc.maxSafeNat(),
})
const anyParts = fc.array(fc.uint8Array({ maxLength: 40 }), { maxLength: 6 })

describe('a backup', () => {
  it('round-trips, however the state was split into parts', async () => {
    await fc.assert(
      fc.property(anyHead, anyParts, (head, parts) => {
        const state = Uint8Array.from(Buffer.concat(parts))
        const bytes = pack(head, parts)
        expect(bytes).toEqual(pack(head, [state]))
        const unpacked = unpackBackup(bytes)
        expect(unpacked.head).toEqual(head)
        expect(unpacked.state).toEqual(state)
      }),
    )
  })

  it('describes itself in a human-readable first line', () => {
    const [line = ''] = Buffer.from(BACKUP).toString('latin1').split('\n')
    expect(JSON.parse(line)).toEqual({ format: 'mycelium.primary-backup/1', ...HEAD })
  })

  it('drops unknown header fields', () => {
    const head = { format: 'mycelium.primary-backup/1', ...HEAD, more: 1 }
    expect(unpackBackup(sealedHead(head))).toEqual({ head: HEAD, state: Buffer.alloc(0) })
  })

  it('reads the parts of the state lazily, one at a time', () => {
    const taken: number[] = []
    const parts = function* (): Generator<Uint8Array> {
      for (const part of [1, 2]) {
        taken.push(part)
        yield Uint8Array.of(part)
      }
    }
    const made = packBackup(HEAD, parts())
    made.next()
    expect(taken).toEqual([])
    made.next()
    expect(taken).toEqual([1])
  })
})

describe('a damaged backup is refused', () => {
  it('when any single bit is flipped', () => {
    for (let at = 0; at < BACKUP.length; at++) {
      for (let bit = 0; bit < 8; bit++) expectDamaged(changed(at, (byte) => byte ^ (1 << bit)))
    }
  })

  it('when it is truncated at any offset', () => {
    for (let end = 0; end < BACKUP.length; end++) expectDamaged(BACKUP.subarray(0, end))
  })

  it('when any number of leading bytes is missing', () => {
    for (let from = 1; from < BACKUP.length; from++) expectDamaged(BACKUP.subarray(from))
  })

  it('when it has trailing bytes', () => {
    expectDamaged(Buffer.concat([BACKUP, Uint8Array.of(0)]))
    expectDamaged(Buffer.concat([BACKUP, BACKUP]))
  })

  it('when bytes inside it are missing, duplicated or swapped', async () => {
    const place = fc.nat(BACKUP.length)
    await fc.assert(
      fc.property(place, place, place, (one, two, three) => {
        const [a = 0, b = 0, c = 0] = [one, two, three].toSorted((x, y) => x - y)
        fc.pre(a < b && b < c)
        const [begin, left] = [BACKUP.subarray(0, a), BACKUP.subarray(a, b)]
        const [right, end] = [BACKUP.subarray(b, c), BACKUP.subarray(c)]
        expectDamaged(Buffer.concat([begin, right, end]))
        expectDamaged(Buffer.concat([begin, left, left, right, end]))
        const exchanged = Buffer.concat([begin, right, left, end])
        if (!exchanged.equals(BACKUP)) expectDamaged(exchanged)
      }),
    )
  })
})

describe('input that is not a backup is refused', () => {
  it('with arbitrary bytes', async () => {
    await fc.assert(fc.property(fc.uint8Array({ maxLength: 200 }), (bytes) => expectDamaged(bytes)))
  })

  it('with arbitrary JSON as its first line, even if the checksum is valid', async () => {
    await fc.assert(
      fc.property(fc.json(), (text) => expectDamaged(sealed(Buffer.from(`${text}\n`)))),
    )
    for (const head of [null, true, 7, 'text', [], {}]) {
      expectDamaged(sealedHead(head), /format/)
    }
  })

  it('with arbitrary bytes followed by a valid checksum', async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 80 }), (bytes) => {
        expectDamaged(sealed(bytes))
        expectDamaged(sealed(Buffer.concat([bytes, Uint8Array.of(0x0a)])))
      }),
    )
  })

  it('with a missing or mistyped field, or another format', () => {
    const whole = { format: 'mycelium.primary-backup/1', ...HEAD }
    expect(unpackBackup(sealedHead(whole)).head).toEqual(HEAD)
    for (const field of ['network', 'group', 'revision', 'at']) {
      expectDamaged(sealedHead({ ...whole, [field]: undefined }), /lacks a field/)
      expectDamaged(sealedHead({ ...whole, [field]: null }), /lacks a field/)
      expectDamaged(sealedHead({ ...whole, [field]: [] }), /lacks a field/)
    }
    expectDamaged(sealedHead({ ...whole, format: 'mycelium.primary-backup/2' }), /format/)
  })

  it('with a first line that is not UTF-8, and keeps the cause', () => {
    const bytes = sealed(Buffer.from([0x22, 0xff, 0x22, 0x0a]))
    expectDamaged(bytes, /not JSON/)
    expect(() => unpackBackup(bytes)).toThrow(
      expect.objectContaining({ cause: expect.any(TypeError) as unknown }),
    )
  })
})

describe('backup size limits', () => {
  it('a first line at the size limit is accepted, and a longer one is refused', () => {
    const line = (bytes: number): Uint8Array => {
      const rest = JSON.stringify({ format: 'mycelium.primary-backup/1', ...HEAD, network: '' })
      return pack({ ...HEAD, network: 'n'.repeat(bytes - rest.length - 1) }, [])
    }
    expect(unpackBackup(line(HEAD_BYTES_MAX)).state).toHaveLength(0)
    expectDamaged(line(HEAD_BYTES_MAX + 1), /not a backup/)
  })

  it('input at the size limit is parsed, and longer input is refused unread', () => {
    expectDamaged(new Uint8Array(BACKUP_BYTES_MAX), /not a backup/)
    expectDamaged(new Uint8Array(BACKUP_BYTES_MAX + 1), /too long/)
  })

  it('the largest possible state fits', () => {
    expect(HEAD_BYTES_MAX + SNAPSHOT_BYTES_MAX + HASH_BYTES).toBeLessThanOrEqual(BACKUP_BYTES_MAX)
  })
})
