/** Runs seeds in a worker thread, so that the simulation uses all CPUs. */
import { parentPort, workerData } from 'node:worker_threads'
import { runSeeds } from '@mycelium/simulator'
import * as raft from '../../sim/raft.sim.ts'

const { firstSeed, seeds } = workerData as { readonly firstSeed: number; readonly seeds: number }
const { coverage } = await runSeeds(raft, { packageName: 'raft', firstSeed, seeds })
parentPort?.postMessage(coverage)
