"""Taking an order at the counter, and following it as its guest."""

import re

from inspection import inspect
from pages import choose, scan_code, shoot, show
from playwright.sync_api import expect
from proxy import run_proxy
from recipes import copy_recipe


def test_order_has_size_name_and_price(kitchen, visit):
    page = visit(kitchen, "counter")
    for dish in ["Diavola", "Funghi"]:
        page.locator(".dish", has_text=dish).click()
    expect(page.locator(".chosen:not([hidden])")).to_have_text(["1 ×", "1 ×"])
    page.locator(".cart .wishes").first.click()
    choose(page, "sizes", "Large")
    expect(page.locator(".counter .main")).to_contain_text("25.00")
    page.fill("[name=guest_name]", "Zoë")
    inspect(page, "counter")
    page.click(".counter .main")
    expect(page.locator(".receipt")).to_contain_text("25.00")
    order = kitchen.get("/v1/orders?limit=1")["items"][0]
    assert (order["guest_name"], order["items"][0]["size"], len(order["items"])) == ("Zoë", "large", 2)


def test_price_has_decimals_of_its_currency(kitchen, visit):
    script = "codes => import('./page/words.js').then(words => codes.map(code => words.formatPrice(320000, code)))"
    prices = visit(kitchen).evaluate(script, ["HUF", "IDR", "IQD", "JPY"])
    assert [re.search(r"[\d,]+", price)[0] for price in prices] == ["3,200", "3,200", "320", "320,000"]


def test_guest_follows_code_on_receipt_through_failover(kitchen, visit, new_page):
    kitchen.wait_for_own_order()
    page, guest = visit(kitchen, "counter"), new_page()
    (home,) = (node for node, api in kitchen.apis.items() if page.url.startswith(f"{api}/"))
    copy_recipe(kitchen, "margherita", bake_ms=20_000)
    page.locator(".dish", has_text="Margherita").click()
    page.click(".counter .main")
    expect(page.locator(".receipt a")).to_be_visible()
    # This is the link as a messenger passes it on.
    guest.goto(scan_code(shoot(page, "receipt")).replace("~", "%7E") + ").")
    expect(guest.locator("main")).to_contain_text(re.compile("In the oven.*Ready at about"))
    shoot(guest, "guest-oven")
    kitchen.kill(f"node{home}.toml")
    expect(guest.locator("h2")).to_have_text("Ready")
    inspect(guest, "guest")


def test_code_on_receipt_leads_through_proxy(start_kitchen, visit, monkeypatch):
    with run_proxy() as proxy:
        monkeypatch.setenv("BRIGADE_SITE__GUEST_URL", f"{proxy.url}/")
        kitchen = start_kitchen(orders=0, speed=20)
        proxy.target = kitchen.apis[1]
        page = visit(kitchen, "counter")
        page.locator(".dish", has_text="Margherita").click()
        page.click(".counter .main")
        expect(page.locator(".receipt a")).to_be_visible()
        link = scan_code(shoot(page, "public-receipt"))
        assert link.startswith(proxy.url)
        page.goto(link)
        expect(page.locator("main")).to_contain_text(re.compile("Ready.*Margherita"))
        assert proxy.refused == []


def test_head_office_takes_order_that_guest_follows(chain, page):
    page.goto(chain.page_url)
    expect(page.locator("main .card")).to_have_count(2)
    expect(page.locator("tbody tr").first).to_be_visible()
    inspect(page, "backend")
    show(page, "counter")
    page.locator("a.choice").first.click()
    page.locator(".dish:enabled").first.click()
    expect(page.locator(".cart li")).to_have_count(1)
    page.click(".counter .main")
    link = page.locator(".receipt a").evaluate("link => link.href")
    shoot(page, "backend-receipt")
    page.goto(link)
    expect(page.locator("h2")).to_have_text("Ready")
