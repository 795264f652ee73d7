import type { StorageObjects } from './core/objects.ts'

/** What the kubelet of this machine was told. */
export interface KubeletInit {
  /** The name of its Node. */
  readonly nodeName: string
  /** Its `--root-dir`. @default '/var/lib/kubelet' */
  readonly kubeletFolder?: string | undefined
}

/** What a kubelet calls. Disposing of it is `stop`. */
export interface NodePlugin extends AsyncDisposable {
  /** Listens where the kubelet looks for plugins, which may start before or after it. */
  start(): Promise<void>
  /** Whether the kubelet has taken it, and else why not. */
  status(): { readonly trouble: string | undefined }
  /** What is mounted stays so. */
  stop(): Promise<void>
  /**
   * Takes down every volume that is staged here, without waiting for what cannot be written, and
   * frees it for other machines: for when the pods were ended behind the kubelet's back.
   * `isOrderly`: what can still be written is written first.
   */
  releaseAll(options?: { readonly isOrderly?: boolean }): Promise<void>
}

/** Makes, grows and deletes volumes as claims ask. Disposing of it is `stop`. */
export interface Provisioner extends AsyncDisposable {
  /**
   * Call it once all lists are read, and after each change, however often: the latest counts.
   * What fails becomes an Event of its object, and is tried again.
   */
  update(objects: StorageObjects): void
  stop(): Promise<void>
}
