"""Signing in with a link."""

from playwright.sync_api import expect


def test_unanswered_sign_in_is_repeated(kitchen, page):
    requests = []

    def answer_only_repeats(route):
        requests.append(route)
        if len(requests) > 1:
            route.fulfill(json={"token": token})

    token = kitchen.add_token("late-screen", "operator")
    page.route("**/v1/enrolment/person", answer_only_repeats)
    page.goto(f"{kitchen.apis[1]}/#code=unanswered", wait_until="commit")
    expect(page.locator("#head")).to_contain_text("late-screen", timeout=30_000)
    assert requests[0].request.post_data == requests[1].request.post_data
