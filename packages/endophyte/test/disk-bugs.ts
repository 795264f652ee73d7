/** Known bugs in how a guest's disk is stored. `sim/disk.sim.ts` finds each. */
import type { Patch } from '@mycelium/test-support/patched-sources'

export interface DiskBug extends Patch {
  readonly name: string
  /** Matches the message of the check that it breaks. */
  readonly breaks: RegExp
  /** The seed at which the search starts, because it has found the bug before. */
  readonly seed: number
}

const OTHER_CONTENT = /not that of its checkpoint/
const LOST_ON_STANDBY = /standby's disk lacks a flushed write/
const LOST_ON_ACTIVE = /active host's disk lacks a flushed write/
const LOST = /lacks a flushed write/

type Row = readonly [name: string, right: string, wrong: string, breaks: RegExp, seed: number]

export const inFile = (file: string, rows: readonly Row[]): DiskBug[] =>
  rows.map(([name, right, wrong, breaks, seed]) => {
    return { name, file: `endophyte/src/${file}`, right, wrong, breaks, seed }
  })

export const DISK_BUGS: readonly DiskBug[] = [
  ...inFile('core/disk/write-back.ts', [
    [
      'a direct write has no mark',
      "steps.push({ type: 'append', entry: { type: 'mark', ranges } })",
      '',
      OTHER_CONTENT,
      0,
    ],
    [
      'a mark counts after its range was written',
      'this.#marked.remove(range)',
      'void range',
      OTHER_CONTENT,
      88,
    ],
    [
      'a mark counts after the journal was emptied',
      '    this.#marked = new WriteMap()\n',
      '',
      OTHER_CONTENT,
      223,
    ],
    [
      'a direct write is committed before its sync',
      'this.#write(writes), this.#sync(),',
      'this.#write(writes),',
      OTHER_CONTENT,
      3,
    ],
    [
      'an overwrite reaches the image before its entry',
      'steps.push(this.#commit(rest',
      'steps.push(this.#write(rest.writes), this.#commit(rest',
      OTHER_CONTENT,
      4,
    ],
    [
      'a recovery zeroes what was committed',
      'lacking.remove(range)',
      'void range',
      OTHER_CONTENT,
      0,
    ],
    [
      'the journal is emptied before the image is synced',
      'return [this.#sync(), store,',
      'return [store,',
      OTHER_CONTENT,
      26,
    ],
    [
      'the stored checkpoint is one that still waits',
      '...this.#stored, epoch: this.#batchEpoch',
      '...this.#stored, epoch: this.#queueEpoch',
      OTHER_CONTENT,
      26,
    ],
    [
      'a flush does not wait for the batch in flight',
      '!this.hasQueue && this.#isCommitted',
      '!this.hasQueue',
      LOST_ON_STANDBY,
      34,
    ],
    [
      'a read misses the batch in flight',
      '...this.#batch.within(range), ',
      '',
      /has missed a write/,
      1,
    ],
    ['a read misses the queue', ', ...this.#queue.within(range)', '', /has missed a write/, 1],
    [
      'the state hides marks from older versions',
      '...this.#stored, isMarked: true',
      '...this.#stored',
      /misreads/,
      1,
    ],
    [
      'a snapshot misses the writes before it',
      "this.#write(before.writes), { type: 'snapshot', name }",
      "{ type: 'snapshot', name }, this.#write(before.writes)",
      /snapshot differs/,
      1,
    ],
  ]),
  ...inFile('disk/write-back.ts', [
    ['an overwrite is taken for a hole', "if (kind !== 'data') zeroes", 'zeroes', OTHER_CONTENT, 1],
    [
      'a recovered history omits direct writes',
      '[...entry.writes, ...entry.direct]',
      'entry.writes',
      /history omits/,
      18,
    ],
    [
      'a clean stop leaves marks',
      '() => this.#core.unmark()',
      '() => []',
      /refuses a stopped disk/,
      17,
    ],
  ]),
  ...inFile('disk/disk-folder.ts', [
    [
      'a takeover reads only the image',
      '(this.#writeBack ?? volume).read',
      'volume.read',
      /takeover has missed/,
      1,
    ],
  ]),
  ...inFile('core/disk/guest-flushes.ts', [
    [
      "every flush in a pause is taken for QEMU's",
      'if (count > (isComplete ? expected : 0)) this.found()',
      '',
      LOST,
      0,
    ],
  ]),
  ...inFile('disk/served-disk.ts', [
    ['FUA is no flush', 'if (fua === true) this.#flushes.found()', '', LOST, 21],
    ['the final checkpoint is no flush', ' || isForced', '', LOST, 8],
    [
      'a write overtakes a flush in a pause',
      'guest.\n      if (this.#isSyncOwed) this.#settle()',
      'guest.',
      LOST_ON_ACTIVE,
      98,
    ],
    [
      'the active host does not sync for a checkpoint with a flush',
      'if (isFlushed) this.#settle()',
      '',
      LOST_ON_ACTIVE,
      28,
    ],
  ]),
  ...inFile('disk/disk-source.ts', [
    [
      'a flush without writes is not sent',
      'writes.length === 0 && isUnflushed',
      'writes.length === 0',
      LOST_ON_STANDBY,
      96,
    ],
    [
      'writes that went ahead count for later checkpoints too',
      'follower.aheadCount = 0',
      '',
      /missed a write|not that of its checkpoint/,
      0,
    ],
  ]),
  ...inFile('disk/disk-follower.ts', [
    [
      'a flush is not sent if all its writes went ahead',
      'writes.length === done &&',
      'writes.length === 0 &&',
      LOST_ON_STANDBY,
      9,
    ],
  ]),
  ...inFile('disk/guest-disk.ts', [
    [
      'a region is unmarked before it is durable',
      'source.durableAt(commit.releasedEpoch)',
      'commit.releasedEpoch',
      /resync has missed/,
      39,
    ],
  ]),
]
