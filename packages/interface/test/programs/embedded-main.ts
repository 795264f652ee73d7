/** Reports the file to which the name of one of our packages leads. */
import { parentPort } from 'node:worker_threads'

parentPort?.postMessage(import.meta.resolve('@mycelium/interface/errors'))
