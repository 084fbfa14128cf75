// Notices that the tab's token has changed permissions, has been deleted or has expired, also while the open section has nothing to reload.
import { hasCode, read, token } from './api.js';

let checked = { secret: '', applied: -1, version: '', canExpire: false, isGone: false };
let isChecking = false;

/**
 * Calls `onGone` once when the cluster stops knowing the token. Another request's error would not prove that, because
 * the read of any deleted token has the same code.
 * @param {NodeStatus} node @param {(error: unknown) => void} onGone
 * @param {() => void} onChanged Listings omit what a narrowed token may not read, so no request would fail.
 */
export async function checkToken({ last_applied: applied }, onGone, onChanged) {
  const secret = token.get();
  const isSame = secret === checked.secret;
  if (!secret || isChecking || (isSame && applied === checked.applied && !checked.canExpire)) {
    return;
  }
  isChecking = true;
  try {
    const response = await read('acl/token/self');
    const { ExpirationTime } = await response.json();
    const version = response.headers.get('X-Raftkv-Rights-Version') || checked.version;
    const hasChanged = isSame && checked.version !== '' && version !== checked.version;
    checked = { secret, applied, version, canExpire: Boolean(ExpirationTime), isGone: false };
    if (hasChanged) {
      onChanged();
    }
  } catch (error) {
    if (hasCode(error, 'token-not-found') && secret === token.get()) {
      const wasGone = isSame && checked.isGone;
      checked = { secret, applied, version: '', canExpire: false, isGone: true };
      if (!wasGone) {
        onGone(error);
      }
    }
  }
  isChecking = false;
}
