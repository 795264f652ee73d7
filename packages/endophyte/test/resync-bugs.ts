/** Known bugs in what a resync remembers. `sim/resync.sim.ts` finds each. */
import { type DiskBug, inFile } from './disk-bugs.ts'

const DIFFERENT = /resync has missed a difference/
const FORGOTTEN = /boot has forgotten/
const ENDLESS = /never ends/

export const RESYNC_BUGS: readonly DiskBug[] = [
  ...inFile('core/disk/resync.ts', [
    [
      'a boot offers no marks',
      'for (const region of marks) history',
      'for (const region of []) history',
      DIFFERENT,
      0,
    ],
    [
      'progress counts one region too many',
      '.slice(this.#doneCount)',
      '.slice(this.#doneCount + 1)',
      DIFFERENT,
      1,
    ],
    ['progress holds after a takeover', 'origin.later, received)', 'origin.later)', DIFFERENT, 28],
    ['a second boot forgets the lease of the standby', '[...before, {', '[{', FORGOTTEN, 0],
  ]),
  ...inFile('disk/guest-marks.ts', [
    [
      'a boot forgets its lineage',
      'historiesOf(lineage, marks.map, sizeBytes)',
      '[]',
      FORGOTTEN,
      0,
    ],
    ['a boot drops the marks of the lease before', ', this.#inherited ?? [])', ')', DIFFERENT, 19],
    [
      'marks go without a new lineage',
      'this.#current.fencing, from, end',
      'this.#current.fencing, from: 0, end',
      DIFFERENT,
      3,
    ],
    ['marks never go', 'this.#inBackground(this.#unmark(epoch))', '', FORGOTTEN, 1],
  ]),
  ...inFile('disk/disk-filler.ts', [
    [
      'a region is done before its sync',
      'await this.#deps.volume.flush() // A region',
      '// A region',
      DIFFERENT,
      2,
    ],
    ['a region is received without a mark', 'await marks.change(() => wanted)', '', DIFFERENT, 30],
  ]),
  ...inFile('disk/disk-folder.ts', [
    ['a restart forgets the progress', 'else if (note?.origin)', 'else if (false)', ENDLESS, 0],
    ['a first copy has no state', ' || !this.#hasStateFile', '', ENDLESS, 0],
    [
      'a disk under resync stays a replica',
      "this.#state.kind !== 'incomplete' || ",
      '',
      /could boot/,
      1,
    ],
  ]),
  ...inFile('disk/resync-sender.ts', [
    [
      'progress holds for regions written since',
      'disk.listeners.add(this.#attempts)',
      '',
      DIFFERENT,
      0,
    ],
    [
      'progress is measured in checkpoints',
      'attempt === undefined || fencing !== attempts.fencing',
      'true',
      ENDLESS,
      0,
    ],
  ]),
  ...inFile('disk/disk-source.ts', [
    [
      'marks start at a checkpoint that no standby stores',
      '?.writtenEpoch ?? 0',
      '?.epoch ?? 0',
      FORGOTTEN,
      0,
    ],
  ]),
]
