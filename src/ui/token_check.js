// Notices that the tab's token has been deleted or has expired, also while the open section has nothing to reload.
import { hasCode, read, token } from './api.js';

let checked = { secret: '', applied: -1, canExpire: false, isGone: false };
let isChecking = false;

/**
 * Calls `onGone` once when the cluster stops knowing the token. Another request's error would not prove that, because
 * the read of any deleted token has the same code.
 * @param {NodeStatus} node @param {(error: unknown) => void} onGone
 */
export async function checkToken({ last_applied: applied }, onGone) {
  const secret = token.get();
  const isSame = secret === checked.secret;
  if (!secret || isChecking || (isSame && applied === checked.applied && !checked.canExpire)) {
    return;
  }
  isChecking = true;
  try {
    const { ExpirationTime } = await (await read('acl/token/self')).json();
    checked = { secret, applied, canExpire: Boolean(ExpirationTime), isGone: false };
  } catch (error) {
    if (hasCode(error, 'token-not-found') && secret === token.get()) {
      const wasGone = isSame && checked.isGone;
      checked = { secret, applied, canExpire: false, isGone: true };
      if (!wasGone) {
        onGone(error);
      }
    }
  }
  isChecking = false;
}
