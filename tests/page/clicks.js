// Uses the page as people do, and writes what came of it to the end of the page.
(() => {
  const results = [];
  const check = (what, ok) => results.push(`${ok ? 'ok' : 'FAILED'}: ${what}`);
  const text = (id) => document.getElementById(id).textContent;
  const click = (id) => document.getElementById(id).click();
  const press = (key) => document.body.dispatchEvent(new KeyboardEvent('keydown', {key, bubbles: true, cancelable: true}));
  const pause = () => new Promise((resolve) => { setTimeout(resolve, 500); });
  const rows = (id) => [...document.getElementById(id).children];
  const moveTo = (time) => {
    const slider = document.getElementById('time');
    slider.value = time;
    slider.dispatchEvent(new Event('input'));
  };

  // The browser paints no frames while it runs on a clock of its own.
  window.requestAnimationFrame = (draw) => setTimeout(() => draw(performance.now()), 16);
  addEventListener('error', (event) => check(`no error: ${event.message}`, false));
  addEventListener('unhandledrejection', (event) => check(`no error: ${event.reason}`, false));
  addEventListener('securitypolicyviolation', (event) => check(`allowed: ${event.violatedDirective} ${event.blockedURI}`, false));

  // On a live page, peer 1 gets block 5 from peer 2, which tells its height a second later.
  function isGiverFirst() {
    const {source, arrivals, progress} = record;
    Object.assign(record, {source: {live: true}, arrivals: [[100, 1, 0, 5, 2, 1]], progress: [[0, 2, 0, 5], [1100, 2, 0, 6]]});
    const live = new Ways();
    live.update();
    Object.assign(record, {source, arrivals, progress});
    return live.of(0, 5).map((hop) => `${hop.peer} at ${hop.time}`).join() === '2 at 100,1 at 100';
  }

  async function use() {
    await pause();
    check('the source is named', text('source').includes('a peer that dies'));
    check('there is a row for each peer', rows('peers').length === 9);
    const behind = [0, 0, 'error', 'delivery: channel a is behind and does not advance: height 5 of 9'];
    showSupplyTroubles([behind]);
    check('a peer that is behind says so', !document.getElementById('supply').hidden && text('supply').includes('5 of 9'));
    showSupplyTroubles([behind, [1, 0, 'info', 'is over: delivery: channel a is behind']]);
    check('until that is over', document.getElementById('supply').hidden);
    check('it plays', text('play') === 'Pause');
    press(' ');
    await pause();
    check('space pauses', text('play') === 'Play');

    moveTo(17000);
    await pause();
    check('the dead one is told', text('summary').includes('7 of 8') && text('summary').includes('peer3'));
    check('the fault is an event', text('events').includes('fault') && text('events').includes('crash'));
    moveTo(30000);
    await pause();
    check('it is back', text('summary').includes('8 of 8'));
    press('ArrowLeft');
    await pause();
    check('a step back', !text('clock').startsWith('0:30'));
    moveTo(30000);

    const first = rows('peers')[4];
    first.querySelector('button').click();
    await pause();
    check('a chosen peer is described', text('hint').includes('height'));
    check('and marked', first.querySelector('button').getAttribute('aria-pressed') === 'true');
    document.querySelectorAll('#peer-columns button')[3].click();
    await pause();
    check('rows are in another order', document.querySelectorAll('#peer-columns th')[3].getAttribute('aria-sort') === 'ascending');

    click('block-play');
    await pause();
    check('a block is followed', !document.getElementById('block-leave').hidden && rows('hops').length > 1);
    click('block-before');
    await pause();
    check('the block before', text('block-summary').startsWith('Block'));
    click('block-leave');
    await pause();
    check('and left', document.getElementById('block-leave').hidden);
    check('a narrow window has the organisation beside the name', rows('peers')[0].querySelector('.narrow').textContent === rows('peers')[0].children[1].textContent);
    check('a peer has a block no later than it passes it on', isGiverFirst());
    check('the verdict, as text', text('verdict').includes('Change <b>a key</b>.'));
    check('an expectation', text('expectations').includes('met everybody has every block'));
    check('the map is drawn', document.getElementById('map').getContext('2d').getImageData(0, 0, 500, 300).data.some((byte) => byte > 0));
  }

  addEventListener('load', async () => {
    try {
      await use();
    } catch (error) {
      check(`to the end: ${error.stack}`, false);
    }
    const report = document.createElement('pre');
    report.textContent = ['', 'PAGE TEST', ...results, 'END OF PAGE TEST', ''].join('\n');
    document.body.append(report);
  });
})();
