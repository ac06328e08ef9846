"""Runs a pretrained vision transformer. No other module imports PyTorch."""

import numpy as np

from .errors import CameraError
from .features import Numbers
from .pictures import Picture, resize_to_square

SIDE_PIXELS = 224
# ImageNet's channel statistics, which DINOv2 expects.
MEAN = np.array([0.485, 0.456, 0.406])
DEVIATION = np.array([0.229, 0.224, 0.225])


class PretrainedModel:
    """Loads a DINOv2 model by its Hugging Face name, or from a folder. Uses one core."""

    def __init__(self, name: str) -> None:
        # These imports take seconds, and most commands don't need them.
        import torch
        import transformers

        torch.set_num_threads(1)
        transformers.logging.disable_progress_bar()
        load, options = transformers.AutoModel.from_pretrained, {"use_safetensors": True, "trust_remote_code": False}
        try:
            # A kitchen must start without the internet, and an update of the model would invalidate cached features.
            network = load(name, local_files_only=True, **options)
        except (OSError, ValueError):
            try:
                network = load(name, **options)
            except (OSError, ValueError) as error:
                raise CameraError(f"can't load the model {name}: check --model and the network ({error})") from error
        if network.config.model_type != "dinov2":
            raise CameraError(f"{name} is not a DINOv2 model: choose one with --model")
        self.name, self._network = name, network.eval()

    def embed_picture(self, picture: Picture) -> Numbers:
        import torch

        # The usual centre crop would cut off the pizza's rim.
        pixels = (resize_to_square(picture, SIDE_PIXELS)[..., ::-1] / 255 - MEAN) / DEVIATION
        with torch.inference_mode():
            batch = torch.from_numpy(pixels).float().permute(2, 0, 1)[None]
            return np.asarray(self._network(pixel_values=batch).last_hidden_state[0].numpy())
