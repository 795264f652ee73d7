import { SERVICE_NAME_BYTES_MAX } from './constants.ts'

/** A service name is one printable word, because it appears in purposes, logs and responses. */
const SERVICE_NAME = /^[\w.:@-]+$/

/** @throws {TypeError} the service name is invalid */
export function checkService(service: string): void {
  if (!SERVICE_NAME.test(service) || service.length > SERVICE_NAME_BYTES_MAX) {
    throw new TypeError(
      `service must be 1..${SERVICE_NAME_BYTES_MAX} letters, digits or . _ : @ -, got ${service}`,
    )
  }
}
