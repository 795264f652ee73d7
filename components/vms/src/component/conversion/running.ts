/** Sets up conversions in a daemon. A conversion changes a VM's `--survive` mode. */
import { diskFolderOf } from '../folders.ts'
import type { VmManagerDeps } from '../context.ts'
import type { VmManager } from '../vm-manager.ts'
import type { ConverterDeps } from './converter.ts'
import { type JobDeps, runJob } from './jobs.ts'
import { askHost, type PeerRpcDeps, serveJobs } from './peer-rpc.ts'

export interface Conversions extends ConverterDeps, AsyncDisposable {
  /** Starts to serve the jobs of other nodes. */
  readonly start: () => void
}

export function createConversions(context: VmManagerDeps, vms: VmManager): Conversions {
  const { clock, logger, volumes, membership, paths, primary } = context
  const self = membership.node
  const stopping = new AbortController()
  const jobs: JobDeps = {
    ...{ clock, self, volumes, diskFolder: diskFolderOf(paths.dataFolder) },
    definitions: () => vms.definitions,
    view: (name) => vms.leases.view(name),
    fetchImage: (image) => vms.ensureImage(image),
  }
  const rpc: PeerRpcDeps = {
    ...context,
    self,
    run: (job, options) => runJob(jobs, job, options),
  }
  let serving = Promise.resolve()
  return {
    ...{ vms, logger, leases: primary.leases, stopped: stopping.signal },
    askHost: (node, job, signal) => askHost(rpc, node, job, signal),
    start: () => {
      serving = serveJobs(rpc, stopping.signal)
    },
    [Symbol.asyncDispose]: async () => {
      stopping.abort(new Error('the node stops'))
      await serving
    },
  }
}
