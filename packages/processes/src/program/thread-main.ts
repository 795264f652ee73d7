/** The entry point of a program's thread. Without `workerData`, the thread runs tasks. */
import { readlinkSync } from 'node:fs'
import { getPriority, setPriority } from 'node:os'
import { parentPort, workerData } from 'node:worker_threads'
import { guestNice } from '@mycelium/interface/system'
import { serveCommand } from '../task/serve-command.ts'
import { execute } from './execution.ts'
import { type ThreadData, ThreadPort } from './thread-port.ts'

/** A program gets half of a guest's share of a core. With much less, a busy guest starves it. */
const NICE = guestNice() + 3

function runProcess({ init, ...link }: ThreadData): void {
  const port = new ThreadPort(link, () => parentPort?.postMessage(undefined))
  port.send({ type: 'started', statPath: `/proc/${readlinkSync('/proc/thread-self')}/stat` })
  // The thread's data lives as long as the thread, so the loaded copies are freed by hand.
  execute(init, port, () => {
    const loaded = [init.module, init.snapshot, ...init.files.map(({ bytes }) => bytes)]
    for (const bytes of loaded) (bytes?.buffer as ArrayBuffer | undefined)?.transfer(0)
  })
}

// On Linux, a priority belongs to the calling thread, so the daemon keeps its own.
setPriority(Math.max(getPriority(), NICE))
if (workerData) runProcess(workerData as ThreadData)
else if (parentPort) serveCommand(parentPort)
