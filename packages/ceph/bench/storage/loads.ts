/** The workloads of the storage benchmark. */
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import { fio, type Requests } from '@mycelium/test-support/fio'
import { type Contender, SIZE_BYTES } from './contender.ts'

const SAMPLE_SECONDS = 1
const DURABLE_WRITES = 8_000
/** The stride is a prime number of blocks, so that its steps cover the whole disk. */
const STRIDE_BYTES = 7_919 * 4_096

export interface Load {
  readonly name: string
  /** What is done before each sample, and is not measured. */
  readonly prepare?: (contender: Contender) => Promise<void>
  readonly run: (contender: Contender) => Promise<Requests>
}

function job({ reach }: Contender, args: readonly string[]): Promise<Requests> {
  const all = [`--size=${SIZE_BYTES}`, '--randrepeat=0', '--norandommap', ...args]
  if ('nbd' in reach) return fio(['--ioengine=nbd', `--uri=${reach.nbd}`, ...all])
  const image = ['--ioengine=rbd', '--clientname=admin', '--pool=rbd', `--rbdname=${reach.rbd}`]
  return fio([...image, ...all], { ...process.env, CEPH_CONF: reach.config })
}

/** Fills the disk, so that no contender is measured on holes. */
export async function fill(contender: Contender): Promise<void> {
  await job(contender, ['--rw=write', '--bs=1m', '--iodepth=4'])
}

function timed(name: string, depth: number, args: readonly string[]): Load {
  const all = [...args, `--iodepth=${depth}`, '--time_based', `--runtime=${SAMPLE_SECONDS}`]
  return { name: `${name}, ${depth} at once`, run: (contender) => job(contender, all) }
}

export const small = (verb: 'read' | 'write', depth: number): Load =>
  timed(`random ${verb}s of 4 KiB`, depth, [`--rw=rand${verb}`, '--bs=4k'])

export const large = (verb: 'read' | 'write'): Load =>
  timed(`sequential ${verb}s of 1 MiB`, 4, [`--rw=${verb}`, '--bs=1m'])

/** Runs a load right after a snapshot, so that most of its writes must save their blocks first. */
export const afterSnapshot = (load: Load): Load => ({
  ...load,
  name: `${load.name}, right after a snapshot`,
  prepare: async ({ takeSnapshot }) => await takeSnapshot!(),
})

/** Runs a load while a snapshot is held that has saved every chunk. */
export const withSavedChunks = (load: Load): Load => ({
  ...load,
  name: `${load.name}, with a snapshot whose chunks are saved`,
  prepare: async (contender) => {
    await contender.takeSnapshot!()
    await fill(contender)
  },
})

/**
 * Writes with FUA, which fio does not send over NBD. Ceph acknowledges every write only once it is
 * durable.
 */
export const durable: Load = {
  name: 'durable writes of 4 KiB, 16 at once',
  run: async (contender) => {
    const { reach } = contender
    if ('rbd' in reach) return await small('write', 16).run(contender)
    const how = ['-w', '-t', 'writethrough', '-d', '16', '-s', '4096', '--pattern=165']
    const where = ['-c', `${DURABLE_WRITES}`, '-S', `${STRIDE_BYTES}`, '-f', 'raw', reach.nbd]
    const { stdout } = await promisify(execFile)('qemu-img', ['bench', ...how, ...where])
    const seconds = Number(/completed in ([\d.]+) seconds/.exec(stdout)?.[1])
    assert(seconds > 0, stdout)
    return { count: DURABLE_WRITES, perSecond: DURABLE_WRITES / seconds }
  },
}
