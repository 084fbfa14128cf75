// The dialog that rolls an app back.
import { messageOf, read, send } from './api.js';
import { appPath, findVersion, versionDiff } from './app_data.js';
import { openDialog, toast } from './dialog.js';
import { button, div, fill, h, notice, tags } from './dom.js';

const SECRET_CHOICES = [['Keep rotated secrets', ''], ['Keep all secrets', '&secrets=keep'], ['Restore old secrets', '&secrets=restore']];

/**
 * `kept` has the secrets that the rollback keeps.
 * @param {string} path @returns {Promise<{kept: string[], isOnlySecrets: boolean}>}
 */
async function readSecrets(path) {
  const response = await read(path);
  if (!response.ok) {
    throw new Error(await response.text());
  }
  const preview = await response.json();
  return { kept: preview.KeptSecrets, isOnlySecrets: Boolean(preview.OnlySecrets) };
}

/** @param {AppStatus} app @param {number} target @param {string} path of the rollback */
async function previewOf(app, target, path) {
  // During a rollout, the default target is the stable version, and the rollback undoes the candidate.
  const current = target === app.Version && app.Rollout ? app.Rollout.Version : app.Version;
  try {
    const { kept, isOnlySecrets } = await readSecrets(path);
    return [isOnlySecrets && notice('warn', 'This rollback does nothing but restore old secrets, which may have been revoked.'),
      await versionDiff(app.Name, findVersion(app, current), findVersion(app, target), kept),
      kept.length > 0 && div('counts', 'These secrets keep their current values:', tags(kept))];
  } catch (error) {
    return [notice('bad', messageOf(error))]; // another choice of secrets may work
  }
}

/**
 * Shows the settings that a rollback restores, and asks first. The rollback fails if the stable version has changed since.
 * @param {AppStatus} app @param {number} target
 */
export async function rollBackApp(app, target) {
  const preview = div('restored');
  const choices = SECRET_CHOICES.map(([label], at) => button(label, () => choose(at)));
  let path = '';
  const choose = async (/** @type {number} */ choice) => {
    const chosen = `${appPath('apps/rollback', app.Name)}?version=${target}${SECRET_CHOICES[choice][1]}`;
    path = chosen;
    choices.forEach((one, at) => one.setAttribute('aria-current', String(at === choice)));
    fill(preview, 'Loading…');
    const content = await previewOf(app, target, chosen);
    if (path === chosen) {
      fill(preview, ...content);
    }
  };
  const submit = () => send('PUT', `${path}&expect=${app.VersionID}`);
  await choose(0);
  if (await openDialog({ title: `Roll back ${app.Name} to version ${target}?`, verb: 'Roll back', isDanger: true, size: 'wide', submit },
    h('p', {}, `The instances return to version ${target}. The keys are not changed: each setting that differs is held back until you edit it or retry.`),
    app.HasSecrets && target !== app.Version && div('tabs', ...choices), preview)) {
    toast('Rolled back');
  }
}
