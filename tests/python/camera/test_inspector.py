"""Tests the camera's verdicts, and its learning from answers."""

import shutil

import numpy as np
from brigade import Job
from brigade.camera.answers import learn_answers
from brigade.camera.examples import Examples
from brigade.camera.inspector import Inspector
from brigade.camera.judges import Judges
from brigade.camera.photos import Photos
from brigade.camera.pictures import encode_photo
from brigade.camera.switch import set_switch
from drawing import draw_doubtful_pizza, draw_pizza
from fixture import TOPIC, ColourModel, FolderCase


class Verdicts(FolderCase):
    def setUp(self):
        super().setUp()
        self.examples, self.count = Examples(self.dir), 0
        for seed in range(12):
            self.examples.add_photo(TOPIC, "taught", encode_photo(draw_pizza(seed)))
        set_switch(self.dir, True)
        self.start_camera()

    def start_camera(self):
        self.judges, self.photos = Judges(self.examples, ColourModel()), Photos(self.dir, 10**7)
        self.judges.update_all()
        self.camera = Inspector(self.dir, {"arm": lambda: self.picture}, self.judges, self.photos, "http://127.0.0.1")

    def inspect(self, picture, **params):
        """Returns the verdict, or REVIEW if a person is asked at once."""
        self.picture, self.count = picture, self.count + 1
        request = {"job": "1", "do": "inspect", "pizza": str(self.count), "station": "arm", **TOPIC._asdict()}
        job = Job(request | params, print)
        verdict, self.photo = self.camera.inspect(job), job.photo
        return "REVIEW" if verdict == "UNSURE" and job.photo and job.photo["review"] else verdict

    def answer(self, decision, actor="ann"):
        """Returns the number of examples that came from answers."""
        incident = {"kind": "judge_pizza", "photo": self.photo, "answer": {"decision": decision, "actor": actor}}
        learn_answers([incident], self.dir, self.photos)
        self.judges.update_all()
        return len(self.examples.list_photos(TOPIC, "good", "bad"))

    def test_each_verdict_has_stored_photo(self):
        pictures = {"PASS": draw_pizza(50), "FAIL": draw_pizza(51, is_bare=True), "REVIEW": draw_doubtful_pizza(52)}
        for verdict, picture in pictures.items():
            self.assertEqual(self.inspect(picture), verdict)
            self.assertEqual(self.photos.read_photo(self.photo["sha256"]), encode_photo(picture))

    def test_small_foreign_object_does_not_pass(self):
        picture = draw_pizza(50)
        picture[28:84, 196:252] = (255, 60, 0)
        self.assertNotEqual(self.inspect(picture), "PASS")

    def test_watching_is_unsure_and_counts_pizza_once(self):
        self.run_command("switch", "off")
        for pizza in "aabb":
            self.assertEqual(self.inspect(draw_pizza(50, is_bare=pizza == "b"), pizza=pizza), "UNSURE")
        self.assertRegex(self.run_command("report"), r"margherita +prep +12 +1 +0 +1 +0 +0 +1 of 2 \(50%\)")

    def test_dark_or_blank_picture_always_goes_to_person_and_is_not_learned(self):
        for problem, picture in [("dark", draw_pizza(50) // 10), ("blank", np.full((99, 99, 3), 200, np.uint8))]:
            self.assertEqual([self.inspect(picture, pizza=pizza) for pizza in "aabc"], ["REVIEW"] * 4)
            self.start_camera()
            self.assertEqual(self.inspect(picture), "REVIEW")
            self.assertIn(problem, self.camera.status()["telem"]["picture"])
            self.assertEqual(self.answer("Good"), 0)

    def test_dark_camera_asks_nobody_while_switched_off(self):
        for is_on, verdict in [(False, "UNSURE"), (True, "REVIEW")]:
            set_switch(self.dir, is_on)
            self.assertEqual(self.inspect(draw_pizza(50) // 10), verdict)
        self.assertEqual(self.inspect(draw_pizza(51)), "PASS")

    def test_same_defect_twice_goes_to_person(self):
        self.assertEqual([self.inspect(draw_pizza(50, is_bare=True)) for _ in range(2)], ["FAIL", "REVIEW"])

    def test_station_without_source_is_unsure(self):
        self.assertEqual(self.inspect(draw_pizza(50), station="other"), "UNSURE")

    def test_frozen_picture_goes_to_person_despite_noise_and_restart(self):
        self.assertEqual(self.inspect(draw_pizza(50)), "PASS")
        self.start_camera()
        for _ in range(2):
            self.assertEqual(self.inspect(draw_pizza(50) ^ 1, pizza="next"), "REVIEW")
            self.assertIn("frozen", self.camera.status()["telem"]["picture"])
            self.assertEqual(self.answer("Bad"), 0)
        self.assertEqual(self.inspect(draw_pizza(51)), "PASS")

    def test_untaught_or_forgotten_recipe_goes_to_person(self):
        self.assertEqual(self.inspect(draw_pizza(50), recipe="funghi"), "REVIEW")
        shutil.rmtree(self.dir / "examples")
        self.judges.update_all()
        self.assertEqual(self.inspect(draw_pizza(51)), "REVIEW")

    def test_pizza_with_options_is_neither_rejected_nor_learned(self):
        self.assertEqual(self.inspect(draw_pizza(50, is_bare=True), options=[{"id": "no-sauce"}]), "REVIEW")
        self.assertEqual(self.answer("Good"), 0)

    def test_third_rejection_in_a_row_goes_to_person(self):
        verdicts = [self.inspect(draw_pizza(50 + n, 1 if n == 3 else 0.4)) for n in range(5)]
        self.assertEqual(verdicts, ["FAIL", "FAIL", "REVIEW", "PASS", "FAIL"])

    def test_good_answer_lets_similar_pizza_pass(self):
        self.assertEqual(self.inspect(draw_doubtful_pizza(50)), "REVIEW")
        self.assertEqual([self.answer("Good", actor=""), self.answer("PizzaGone"), self.answer("Good")], [0, 0, 1])
        self.assertEqual(self.inspect(draw_doubtful_pizza(51)), "PASS")

    def test_bad_answer_raises_doubt_until_example_is_deleted(self):
        set_switch(self.dir, False)
        self.inspect(draw_pizza(50), pizza="a")
        self.answer("Bad")
        self.assertEqual(self.judges.judge_picture(TOPIC, draw_pizza(50))[0], "UNSURE")
        self.examples.list_photos(TOPIC, "bad")[0].unlink()
        self.assertEqual(self.answer("Bad"), 0)
        self.assertEqual(self.judges.judge_picture(TOPIC, draw_pizza(50))[0], "PASS")

    def test_unwritable_or_damaged_files_change_no_verdict(self):
        for path in [*self.dir.rglob("*.npz"), *(self.dir / name for name in ("photos", "last", "journal.sqlite"))]:
            path.write_text("damaged")
        self.start_camera()
        self.assertEqual([self.inspect(draw_pizza(50)), self.inspect(draw_doubtful_pizza(51))], ["PASS", "REVIEW"])
        self.assertEqual(self.inspect(draw_pizza(52) // 10), "REVIEW")
