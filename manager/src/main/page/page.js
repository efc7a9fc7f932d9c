// Asks the manager for its state twice a second, and shows it; for a table of clusters, every two seconds.
// The answers and their colours come from the manager's model, which `primacy status` shows too. Texts never become HTML.
'use strict';

const SAMPLES = 240;
// A lag of a few bytes must not look like a peak.
const LEAST_CHART_BYTES = 1024 * 1024;
const lags = new Map();
let answeredAt;
let otherManagers = [];
let showsMany = !location.search;

const TONES = {GOOD: 'good', UNSETTLED: 'busy', BAD: 'bad', NEUTRAL: ''};
const FENCES = {
  'quorum detached': 'its synchronous standbys had left it',
  'agent confirmed': 'its agent saw that PostgreSQL had exited',
  'operator override': 'an operator confirmed that it was down',
  'lease expired': 'its lease had expired, so it was assumed to have stopped',
};
const SITE_CHANGES = {
  OPERATION_PROBLEM_KIND_SITE_SWITCHOVER: 'move from the other site',
  OPERATION_PROBLEM_KIND_SITE_REPLACED: 'promotion of the other site',
  OPERATION_PROBLEM_KIND_SITE_PROMOTED: 'promotion of this site, perhaps without the last commits',
};
const STANDINGS = {
  chosen: 'was chosen',
  equal: 'had as much WAL',
  behind: 'had less WAL',
  excluded: 'was not allowed to become primary',
  reinstatable: 'could have stayed primary',
  'more to replay': 'had more WAL to replay',
};

function element(tag, className, ...children) {
  const made = Object.assign(document.createElement(tag), {className});
  made.append(...children.filter(Boolean));
  return made;
}

// A part with a key keeps its place on the screen while others come and go.
function keyed(key, part) {
  part.dataset.key = key;
  return part;
}

const line = (...children) => element('p', '', ...children);
const note = text => line(element('small', '', text));
const card = (tone, title, ...rest) => element('div', `card ${tone}`, element('b', 'name', title), ...rest);
const hostCard = (tone, name, role, zone, ...rest) => element('div', `card ${tone}`,
  element('div', 'row', element('b', 'name', name), role && element('span', 'role', role), zone && element('small', 'zone', `zone ${zone}`)), ...rest);
// In protobuf's JSON, an enum value begins with its type, and a 64-bit number is a string.
// An enum value that this manager does not know is a number.
const words = (value, type) => String(value).replace(`${type}_`, '').replaceAll('_', ' ').toLowerCase();

const capitalize = text => text.charAt(0).toUpperCase() + text.slice(1);
const duration = millis => millis < 1000 ? `${millis} ms` : millis < 120000 ? `${(millis / 1000).toFixed(1)} s` : `${Math.round(millis / 60000)} min`;
const when = date => date.toLocaleString(undefined, {timeZoneName: 'short'});

function bytes(count) {
  const power = Math.min(4, Math.floor(Math.log2(count || 1) / 10));
  return `${(count / 1024 ** power).toFixed(power ? 1 : 0)} ${['B', 'kB', 'MB', 'GB', 'TB'][power]}`;
}

// Changes only what differs, so that a selection in the rest stays.
function update(shown, wanted) {
  if (shown.isEqualNode(wanted)) return;
  if (shown instanceof Text) {
    shown.data = wanted.data;
    return;
  }
  shown.getAttributeNames().filter(name => !wanted.hasAttribute(name)).forEach(name => shown.removeAttribute(name));
  for (const {name, value} of wanted.attributes) {
    // The content security policy forbids the attribute, but not the property.
    if (name === 'style') shown.style.cssText = value;
    else shown.setAttribute(name, value);
  }
  updateChildren(shown, wanted);
}

function updateChildren(shown, wanted) {
  let next = shown.firstChild;
  const removeUpTo = end => {
    while (next !== end) {
      const gone = next;
      next = next.nextSibling;
      gone.remove();
    }
  };
  for (const child of [...wanted.childNodes]) {
    let same = next;
    while (same && (same.nodeName !== child.nodeName || same.dataset?.key !== child.dataset?.key)) same = same.nextSibling;
    if (same) {
      removeUpTo(same);
      update(same, child);
      next = same.nextSibling;
    } else {
      shown.insertBefore(child, next);
    }
  }
  removeUpTo(null);
}

// An empty section is hidden.
function show(id, children) {
  const part = document.getElementById(id);
  updateChildren(part, element('div', '', ...children));
  part.closest('section')?.toggleAttribute('hidden', !part.hasChildNodes());
}

function lagChart(node) {
  const newest = node.lag_bytes === undefined ? undefined : Number(node.lag_bytes);
  const samples = [...lags.get(node.name) ?? [], newest].slice(-SAMPLES);
  lags.set(node.name, samples);
  if (newest === undefined) return false;
  const most = Math.max(0, ...samples.filter(Number.isFinite));
  const [chart, curve] = ['svg', 'polyline'].map(tag => document.createElementNS('http://www.w3.org/2000/svg', tag));
  chart.setAttribute('viewBox', `0 -0.1 ${samples.length - 1 || 1} 1.2`);
  chart.setAttribute('preserveAspectRatio', 'none');
  curve.setAttribute('points', samples.flatMap((lag, x) => lag === undefined ? [] : `${x},${1 - lag / Math.max(most, LEAST_CHART_BYTES)}`).join(' '));
  chart.append(curve);
  chart.setAttribute('aria-hidden', 'true');
  const time = node.lag_millis === undefined ? '' : `, ${duration(node.lag_millis)}`;
  return element('div', 'row', element('span', '', 'lag ', element('b', '', bytes(newest) + time)), chart,
    most > LEAST_CHART_BYTES && element('small', '', `recently ${bytes(most)}`));
}

function archiverLine(archiver) {
  if (!archiver?.active || !archiver.command_set) return false;
  const seconds = millis => `${Math.round(Number(millis) / 1000)} s`;
  const waiting = Number(archiver.waiting_files)
    ? `${archiver.waiting_files} waiting (${bytes(Number(archiver.waiting_bytes))}), the oldest for ${seconds(archiver.oldest_waiting_millis)}` : 'no file waits';
  const last = archiver.last_file ? `; last success ${seconds(archiver.last_success_millis_ago)} ago` : '';
  return note(`archiver: ${waiting}${last}`);
}

function nodeCard(node, cluster, model, upstream) {
  const {rating, role, state, verdict} = model.nodes[node.name];
  const isPrimary = node.role === 'ROLE_PRIMARY';
  const commit = isPrimary && !cluster.commit_wait && node.speed?.commit_micros;
  const from = upstream && !node.upstream ? ` from ${upstream.name}` : '';
  return hostCard(TONES[rating], node.name, role !== 'unknown' && `${node.sync_standby && role === 'standby' ? 'synchronous ' : ''}${role}`, node.zone,
    note(`${node.address} · ${state}${from}${verdict.rating === 'GOOD' ? '' : ` · ${verdict.words}`}`),
    commit && line('a commit takes ', element('b', '', duration(Math.max(0.1, commit / 1000).toFixed(1)))),
    !isPrimary && lagChart(node), archiverLine(node.details?.archiver));
}

function sourceCard({source_primary: primary, source_hosts: hosts}) {
  if (!hosts.length) return card('', 'The WAL archive');
  return card('', 'The source', note(primary ? `its primary is ${primary}` : `no primary is known at ${hosts.join(' or ')}`));
}

// Shows each node once. It gets an arrow only while it gets WAL.
function showReplication(cluster, model) {
  const nodes = cluster?.nodes ?? [];
  const source = cluster?.phase === 'PHASE_FOLLOWING' && {name: 'the source'};
  const roots = source ? [source] : nodes.filter(node => node.role === 'ROLE_PRIMARY');
  // In a standby cluster, a node that catches up reads the archive.
  const readsArchive = source && !cluster.site.source_hosts.length;
  const isFed = ({state}) => state === 'NODE_STATE_STREAMING' || (state === 'NODE_STATE_CATCHING_UP' && (!source || readsArchive));
  // The status does not say whether an observed standby streams from the primary or from another standby.
  const findUpstream = node => isFed(node) && !node.observed
    && (node.upstream ? nodes.find(each => each.name === node.upstream) : roots.length === 1 && roots[0]);
  const left = new Set(nodes);
  const branch = node => {
    left.delete(node);
    const followers = [...left].filter(each => findUpstream(each) === node);
    return keyed(node.name, element('li', '', node === source ? sourceCard(cluster.site) : nodeCard(node, cluster, model, findUpstream(node)),
      followers.length && element('ul', '', ...followers.map(branch))));
  };
  const tree = roots.map(branch);
  show('apart', [...left].filter(node => !isFed(node)).map(branch));
  // The rest streams from a server that is not known. Those with followers go first.
  const rest = [...left].sort((a, b) => Boolean(findUpstream(a)) - Boolean(findUpstream(b)));
  show('tree', [...tree, ...rest.map(node => left.has(node) && branch(node))]);
}

function remedyLines(clauses) {
  return keyed('remedy', element('div', 'remedy', ...clauses.flatMap(({words: text, command}, place) => [
    text && line(!place && element('b', '', 'What to do: '), text, !command && place < clauses.length - 1 && ';'),
    command && keyed(command, element('code', '', command)),
  ])));
}

function diagnosticCard({key, title, text, remedy, code}, isAnswer) {
  return keyed(key, element('div', `card ${isAnswer ? 'answer ' : ''}${TONES[title.rating]}`,
    element('b', isAnswer ? '' : 'name', capitalize(title.words)), line(text), remedy.length && remedyLines(remedy), code && note(code)));
}

function managerCard(manager) {
  const role = words(manager.role, 'MANAGER_ROLE');
  const works = ['leader', 'follower'].includes(role);
  return hostCard(works ? 'good' : 'bad', manager.id, role, manager.zone, note(manager.address));
}

// The status has only gRPC addresses. Each page is assumed to be as many ports away from its own as this one is.
function linkOtherManagers({managers}, self) {
  const port = ({address}) => Number(address.split(':').at(-1));
  const own = managers.find(each => each.id === self);
  if (!own || !location.port || location.pathname !== '/') return []; // a proxy, or `primacy page`
  return managers.filter(each => each !== own).map(each => Object.assign(element('a', '', each.id), {
    href: `//${each.address.replace(/\d+$/, port(each) + Number(location.port) - port(own))}/${location.search}`,
  }));
}

function timeLine(phases) {
  const times = phases.map(({phase, millis}) => ({phase, millis: Number(millis)}));
  const total = times.at(-1)?.millis || 1;
  return times.slice(1).map((time, before) => {
    const bar = element('div', 'bar');
    bar.style.marginLeft = `${100 * times[before].millis / total}%`;
    bar.style.width = `${100 * (time.millis - times[before].millis) / total}%`;
    return element('div', 'phase', element('span', '', words(time.phase, 'OPERATION_PHASE')), element('div', '', bar), element('span', '', `${time.millis} ms`));
  });
}

// A node that was fenced in an earlier epoch, or that stays primary, needs no line.
function fenceLine({primary, kind}) {
  const name = words(kind, 'FENCING_EVIDENCE_KIND');
  return !['earlier', 'self chosen'].includes(name) && line(`${primary} could acknowledge no more commits: ${FENCES[name] ?? name}.`);
}

function standing(rank) {
  const name = words(rank.standing, 'STANDING');
  return `${rank.node} ${STANDINGS[name] ?? name}.`;
}

function accessCards({poolers, nodes}) {
  const addresses = node => node.state === 'NODE_STATE_SILENT' ? [] : node.details?.virtual_ips ?? [];
  return [
    ...poolers.map(({name, problem, clients, gone}) => card(problem ? 'bad' : 'good', name, line(problem || 'follows the primary'),
      clients > 0 && note(`${clients} client${clients > 1 ? 's' : ''}${gone ? ' at its last report' : ''}`))),
    ...nodes.flatMap(node => addresses(node).map(address => card(node.role === 'ROLE_PRIMARY' ? 'good' : 'bad', address, line(`held by ${node.name}`)))),
  ];
}

function backupCards({backup = {}, diagnostics}) {
  const {running, last_success: success, last_failure: failure, failed, overdue} = backup;
  const last = diagnostics.find(({code}) => code === 'last_backup');
  const ended = run => line(`${when(new Date(Number(run.ended_at_millis)))}, on ${run.node}`);
  const seconds = millis => `${Math.ceil(Number(millis) / 1000)} s`;
  return [
    last && card('', 'last backup', line(last.message)),
    running && card('', `verification on ${running.node}`, line(running.message)),
    success && card(overdue ? 'bad' : 'good', 'last successful verification', ended(success), line(`restore ${seconds(success.restore_millis)}, replay ${seconds(success.replay_millis)}`)),
    failure && card(failed ? 'bad' : '', 'last failed verification', ended(failure), line(failure.message)),
  ].filter(Boolean);
}

function describeKind({planned, forced, cause, choice, problem}) {
  if (planned?.successor !== undefined) return 'move to the other site';
  if (SITE_CHANGES[problem?.kind]) return SITE_CHANGES[problem.kind];
  if (planned) return planned.from === planned.to ? 'restart' : 'switchover';
  if (forced && forced.requested_by !== 'the managers') return 'forced failover';
  if (!choice) return 'failover or restart';
  return choice.candidate === cause?.node ? 'restart in place' : 'failover';
}

function describeOperation(operation) {
  return operation.problem?.kind === 'OPERATION_PROBLEM_KIND_PROMOTED_BY_HAND'
    ? `Epoch ${operation.epoch}: ${operation.problem.nodes[0]} was promoted by hand`
    : `Epoch ${operation.epoch}: ${describeKind(operation)}, ${words(operation.outcome, 'OUTCOME')}`;
}

function describeCause({planned, forced, cause}) {
  const order = planned ?? forced;
  if (!order) return `The primary ${cause.node} failed: ${words(cause.verdict, 'VERDICT')}.`;
  return `Requested by ${order.requested_by}${order.from === order.to ? `, for ${order.to}` : `: from ${order.from} to ${order.to}`}.`;
}

function operationCard(operation, outage) {
  const {planned, choice, problem, outcome} = operation;
  if (problem?.kind === 'OPERATION_PROBLEM_KIND_PROMOTED_BY_HAND') {
    return card('good', describeOperation(operation), note(when(new Date(Number(operation.begun_at_millis)))));
  }
  const site = planned?.successor !== undefined || SITE_CHANGES[problem?.kind];
  const tone = {OUTCOME_CONFIRMED: 'good', OUTCOME_UNDER_WAY: 'busy'}[outcome] ?? 'bad';
  const story = element('div', '', element('b', 'name', describeOperation(operation)),
    note(when(new Date(Number(operation.begun_at_millis)))),
    !site && line(describeCause(operation)),
    outage && line(element('b', '', `${capitalize(outage)}.`)),
    problem && !SITE_CHANGES[problem.kind] && line(`Problem: ${words(problem.kind, 'OPERATION_PROBLEM_KIND')}.`),
    ...(choice?.fences ?? []).map(fenceLine),
    choice && line(choice.ranking.map(standing).join(' ')),
    ...operation.losses.map(loss => line(`Lost on ${loss.primary}: ${loss.bytes === undefined ? 'not yet known' : bytes(Number(loss.bytes))}.`)));
  return element('div', `card operation ${tone}`, story, element('div', '', ...timeLine(operation.phase_times)));
}

function clusterRow(cluster, {rating, writes, problem}) {
  const cells = [
    Object.assign(element('a', '', cluster.name), {href: `?${cluster.name}`}),
    rating === 'BAD' ? element('b', '', writes) : writes,
    cluster.primary,
    `${cluster.working_nodes} of ${cluster.nodes}`,
    cluster.lag_bytes !== undefined && bytes(Number(cluster.lag_bytes)),
    problem,
  ];
  return element('tr', TONES[rating], ...cells.map(cell => element('td', '', cell)));
}

const showHealth = ({rating, words: text}) => show('health', [element('b', `name ${TONES[rating]}`, capitalize(text))]);

function showState({served_by: servedBy, status, operations, model}) {
  const [cluster] = status.clusters;
  const outages = cluster?.recent_outages ?? [];
  const last = operations.at(-1);
  showsMany = status.summaries.length > 0;
  document.title = model.title;
  document.getElementById('back').hidden = showsMany || !location.search;
  document.getElementById('fleet').hidden = !showsMany;
  show('headline', [model.headline]);
  showHealth(model.health);
  show('notices', model.notices.map(text => element('p', 'card busy', `${text}.`)));
  show('latest', [outages[0] ?? (last && `${describeOperation(last)}, ${when(new Date(Number(last.begun_at_millis)))}`)]);
  show('answers', model.answers.map(each => diagnosticCard(each, true)));
  show('problems', model.problems.map(each => diagnosticCard(each, false)));
  show('clusters', status.summaries.map((each, place) => clusterRow(each, model.rows[place])));
  showReplication(cluster, model);
  show('outages', outages.length > 1 ? outages.map(text => line(text)) : []);
  show('access', cluster ? accessCards(cluster) : []);
  show('backup', cluster ? backupCards(cluster) : []);
  otherManagers = linkOtherManagers(status, servedBy);
  show('managers', status.managers.map(managerCard));
  show('operations', operations.toReversed().map(each => keyed(each.id, operationCard(each, model.outages[each.id]))));
}

// What is left of the last answer loses its colours, and no longer answers whether writes work.
function showSilence() {
  document.title = 'Unknown: no answer from Primacy';
  if (!answeredAt) show('headline', ['No answer']);
  showHealth({rating: 'NEUTRAL', words: 'unknown'});
  show('answers', [element('div', 'card answer', element('b', '', 'Writes unknown'),
    answeredAt && line(`the rest of this page is ${duration(Date.now() - answeredAt)} old`))]);
  show('silence', [line(`This page has had no answer ${answeredAt ? `since ${when(answeredAt)}` : 'yet'}.`),
    ...otherManagers.length
      ? [line('Open the page of another manager:', ...otherManagers.flatMap(link => [' ', link.cloneNode(true)]))]
      : [line('To see whether the managers answer:'), element('code', '', 'primacy status')]]);
}

// A hidden tab asks too, because its title is in sight.
async function refresh() {
  let isStale = false;
  try {
    const answer = await fetch(`state${location.search}`, {signal: AbortSignal.timeout(showsMany ? 10000 : 3000)});
    showState(await answer.json());
    answeredAt = new Date();
  } catch (error) {
    console.error(error);
    isStale = true;
    showSilence();
  } finally {
    document.getElementById('silence').hidden = !isStale;
    setTimeout(refresh, showsMany ? 2000 : 500);
  }
}

refresh();
