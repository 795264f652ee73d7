import type { StorageObjects } from './core/objects.ts'

/** The settings of this machine's kubelet. */
export interface KubeletInit {
  /** The name of the kubelet's Node object. */
  readonly nodeName: string
  /**
   * The kubelet's `--root-dir`.
   * @default '/var/lib/kubelet'
   */
  readonly kubeletFolder?: string | undefined
}

/** The CSI node plugin that a kubelet calls. Disposing of it calls `stop`. */
export interface NodePlugin extends AsyncDisposable {
  /** Listens where the kubelet looks for plugins. The kubelet may start earlier or later. */
  start(): Promise<void>
  /** Returns why the plugin is not registered with the kubelet, or no `trouble` if it is. */
  status(): { readonly trouble: string | undefined }
  /** Lists the volumes that are staged on this machine. */
  staged?(): Promise<readonly string[]>
  /** Stops serving. Mounted volumes stay mounted. */
  stop(): Promise<void>
  /**
   * Unmounts every volume that is staged here and frees it for other machines, without waiting for
   * blocked writes. Use it when pods were killed without the kubelet's knowledge. With `isOrderly`,
   * it tries a clean unmount first.
   */
  releaseAll(options?: { readonly isOrderly?: boolean }): Promise<void>
}

/** Creates, expands and deletes volumes for claims. Disposing of it calls `stop`. */
export interface Provisioner extends AsyncDisposable {
  /**
   * Passes in the current objects. Call it once all lists are read, and after every change; the
   * latest call wins. A failure becomes an Event on its object and is retried.
   */
  update(objects: StorageObjects): void
  stop(): Promise<void>
}
